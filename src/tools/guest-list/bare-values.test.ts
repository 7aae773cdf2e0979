import { expect, it } from 'vitest';
import { HomeLab } from '../../../test/support/home-lab.ts';
import { failReads } from '../../../test/support/limited-labs.ts';
import { askLabs } from '../../../test/support/several-labs.ts';

const FOR_SHELL = { form: 'structured', withBareValues: true };

function shop(): HomeLab {
  const lab = new HomeLab();
  lab.addGuest(100, { row: { tags: 'prod;web', pool: 'shop' }, config: { onboot: undefined } });
  lab.addGuest(101, { agent: 'silent', backupAges: [] });
  lab.addGuest(102, { type: 'lxc' });
  return lab;
}

async function valuesOf(lab: HomeLab, args) {
  const { structured } = await lab.ask('list_guests', args, FOR_SHELL);
  return structured.guests.map(({ values }) => values);
}

it('none is an empty list, an unknown value is absent, and a default counts', async () => {
  const [first, silent, container] = await valuesOf(shop(), { fields: ['ip', 'snapshots', 'onboot', 'tags', 'pool', 'bios'] });
  expect(first).toEqual({
    ip: ['10.0.0.100'],
    snapshots: [],
    onboot: ['0'],
    tags: ['prod', 'web'],
    pool: ['shop'],
    bios: ['seabios'],
  });
  expect(silent).toEqual({ snapshots: [], onboot: ['1'], tags: [], pool: [], bios: ['seabios'] });
  expect(container.bios).toEqual([]);
});

it("figures have their row's units, under the name that was typed", async () => {
  const [first] = await valuesOf(shop(), { fields: ['mem', 'memory_bytes', 'storage', 'disk_size'] });
  expect(first).toEqual({ mem: [50], memory_bytes: [2 ** 31], storage: ['tank'], disk_size: [2 ** 33] });
});

it("a condition's field has its value too", async () => {
  expect(await valuesOf(shop(), { where: ['ip=10.0.0.100'], fields: ['vmid'] })).toEqual([{ vmid: [100], ip: ['10.0.0.100'] }]);
});

it("a backup that can't be confirmed is not one that is missing", async () => {
  const fields = ['last_backup'];
  expect((await valuesOf(shop(), { fields })).slice(0, 2)).toEqual([
    { last_backup: ['2026-11-30T02:00:00Z'] },
    { last_backup: [] },
  ]);
  expect(await valuesOf(failReads(shop(), /prunebackups$|content$/), { fields })).toEqual([{}, {}, {}]);
});

it("a pool is unknown if the token can't see all pools", async () => {
  const lab = shop();
  lab.privileges = lab.privileges.filter((name) => name !== 'Pool.Audit');
  expect((await valuesOf(lab, { fields: ['pool'] }))[1]).toEqual({});
});

it('rows of several clusters keep their values', async () => {
  const { structured } = await askLabs({ a: shop(), b: shop() }, 'list_guests', { fields: ['vmid'], limit: 3 }, FOR_SHELL);
  expect(structured.guests.map(({ values }) => values)).toEqual([{ vmid: [100] }, { vmid: [100] }, { vmid: [101] }]);
});

it('an assistant gets no values', async () => {
  const { structured } = await shop().ask('list_guests', { fields: ['vmid', 'ip'] }, { form: 'structured' });
  expect(Object.keys(structured.guests[0])).toEqual(['vmid', 'ip']);
});

it('an OS type that stands for several releases gives only what they share', async () => {
  const lab = new HomeLab();
  lab.addGuest(100, { status: 'stopped', config: { ostype: 'win10' } });
  expect(await valuesOf(lab, { fields: ['os'] })).toEqual([{ os: ['Windows'] }]);
});

it('a value has no control characters', async () => {
  const lab = new HomeLab();
  lab.addGuest(100, { config: { hookscript: 'local:snippets/\u001b[2Jhook\u202e.sh' } });
  const [{ hookscript }] = await valuesOf(lab, { fields: ['hookscript'] });
  expect(hookscript).toEqual([expect.stringMatching(/^local:\P{C}+$/u)]);
});
