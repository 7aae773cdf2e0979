/** Takes each storage of a cluster away in turn, in every way, and expects an alarm for just the guests and jobs that need it. */
import { describe, expect, test } from 'vitest';
import { healthChecks } from '../../../src/health/all-checks.ts';
import { rows } from '../../../src/view/answers.ts';
import { changesAfter } from '../../support/changes-after.ts';
import { definition, detail, details, guest, job, storage } from '../../support/health-facts.ts';
import { HomeLab } from '../../support/home-lab.ts';
import { GIB } from '../../support/small-cluster.ts';

const CLOUD_INIT = (vmid, storage = 'base') => ({ ide2: `${storage}:${vmid}/vm-${vmid}-cloudinit.qcow2,media=cdrom` });

/** Each guest has its boot disk on `base`, and one more need, which names a storage of its own. */
const NEEDS = {
  data: ['qemu', (vmid) => ({ scsi1: `data:${vmid}/vm-${vmid}-disk-1.raw,size=8G` })],
  efi: ['qemu', (vmid) => ({ bios: 'ovmf', efidisk0: `efi:${vmid}/vm-${vmid}-disk-1.raw,size=1M` })],
  tpm: ['qemu', (vmid) => ({ tpmstate0: `tpm:${vmid}/vm-${vmid}-disk-1.raw,size=4M` })],
  isos: ['qemu', () => ({ ide2: 'isos:iso/debian.iso,media=cdrom' })],
  init: ['qemu', (vmid) => CLOUD_INIT(vmid, 'init')],
  users: ['qemu', (vmid) => ({ ...CLOUD_INIT(vmid), cicustom: 'user=users:snippets/user.yaml' })],
  nets: ['qemu', (vmid) => ({ ...CLOUD_INIT(vmid), cicustom: 'user=base:snippets/user.yaml,network=nets:snippets/net.yaml' })],
  hooks: ['qemu', () => ({ hookscript: 'hooks:snippets/hook.sh' })],
  cthooks: ['lxc', () => ({ hookscript: 'cthooks:snippets/hook.sh' })],
  mounts: ['lxc', (vmid) => ({ mp0: `mounts:${vmid}/vm-${vmid}-disk-1.raw,mp=/srv,backup=1,size=8G` })],
};
/** The same, for what no start reads. */
const LEFTOVERS = {
  unused: ['qemu', (vmid) => ({ unused0: `unused:${vmid}/vm-${vmid}-disk-1.raw` })],
  nodrive: ['qemu', () => ({ cicustom: 'user=nodrive:snippets/user.yaml' })],
};
const GUESTS = Object.entries({ ...NEEDS, ...LEFTOVERS }).map(([storage, [type, configOf]], i) => {
  const vmid = 100 + i;
  const bootDisk = { [type === 'lxc' ? 'rootfs' : 'scsi0']: `base:${vmid}/vm-${vmid}-disk-0.raw,size=8G` };
  return { vmid, type, storage, config: { ...bootDisk, ...configOf(vmid) } };
});
const CONTAINERS = GUESTS.filter(({ type }) => type === 'lxc').map(({ vmid }) => vmid);

const JOBS = [
  { id: 'nightly', all: 1, storage: 'pbs', needs: ['pbs'] },
  { id: 'fleeced', all: 1, storage: 'pbs', fleecing: { enabled: 1, storage: 'fast' }, needs: ['pbs', 'fast'] },
  { id: 'unfleeced', all: 1, storage: 'pbs', fleecing: { enabled: 0, storage: 'fast' }, needs: ['pbs'] },
  { id: 'containers', vmid: CONTAINERS.join(), storage: 'pbs', fleecing: { enabled: 1, storage: 'fast' }, needs: ['pbs'] },
  { id: 'off', all: 1, enabled: 0, storage: 'pbs', fleecing: { enabled: 1, storage: 'fast' }, needs: [] },
];
const STORAGES = ['base', 'fast', ...GUESTS.map(({ storage }) => storage)];

/** Each loss changes the storage's definition, or removes it. */
const LOSSES = {
  removed: () => [],
  disabled: (definition) => ({ ...definition, disable: 1 }),
  'limited to another node': (definition) => ({ ...definition, nodes: 'pve2' }),
  unreachable: (definition) => definition,
};

function clusterWithout(lost, loss) {
  const lab = new HomeLab();
  lab.nodes = ['pve1', 'pve2', 'pve3'];
  const content = 'images,rootdir,iso,snippets';
  const shares = STORAGES.map((storage, i) => ({
    ...{ storage, type: 'nfs', shared: 1, content, server: `10.0.1.${i}`, path: `/mnt/pve/${storage}` },
    ...{ total: (900 + i) * GIB, used: 200 * GIB },
  }));
  lab.storages.push(...shares);
  for (const { vmid, type, config } of GUESTS) lab.addGuest(vmid, { type, config });
  lab.jobs = JOBS.map(({ needs, ...job }) => ({ type: 'vzdump', enabled: 1, schedule: '02:00', mode: 'snapshot', ...job }));
  lab.responses['/nodes/{node}/storage/{storage}/content'] = [{ volid: 'isos:iso/debian.iso', content: 'iso' }];
  lab.responses['/storage'] = lab.storages.flatMap(({ total, used, ...row }) => (row.storage === lost ? LOSSES[loss](row) : row));
  const lostRow = (row) => (loss === 'unreachable' ? { ...row, status: 'unknown' } : []);
  lab.storages = lab.storages.flatMap((row) => (row.storage === lost ? lostRow(row) : row));
  return lab;
}

async function alarmsOf(lab, check) {
  const { viewData } = await lab.ask('check_health', { check });
  return rows(viewData, 'details').filter((row) => row.check === `PVE-${check}` && row.severity !== 'info');
}

function guestsThatNeed(lost) {
  return GUESTS.filter(({ storage }) => lost === 'base' || (storage === lost && storage in NEEDS)).map(({ vmid }) => vmid);
}

const unique = (values) => [...new Set(values)].sort();

describe.each(Object.keys(LOSSES))('a storage that is %s', (loss) => {
  test.each([...STORAGES, 'pbs', 'none at all'])('%s', async (lost) => {
    const lab = clusterWithout(lost, loss);
    const vmids = guestsThatNeed(lost);
    expect(unique((await alarmsOf(lab, 'G24')).map(({ on }) => Number(on)))).toEqual(vmids);

    const jobs = JOBS.filter(({ needs }) => needs.includes(lost)).map(({ id }) => id);
    expect(unique((await alarmsOf(lab, 'B04')).map(({ on }) => on))).toEqual(jobs.sort());
  });

  test.each(Object.keys(NEEDS))('%s: get_guest and the reboot plan agree with the health check', async (lost) => {
    const lab = clusterWithout(lost, loss);
    const { vmid } = GUESTS.find(({ storage }) => storage === lost);
    const cannotStart = guestsThatNeed(lost).includes(vmid);
    const { viewData } = await lab.ask('get_guest', { vmid });
    expect(rows(viewData, 'findings').some(({ id }) => id === 'PVE-G24')).toBe(cannotStart);

    const { structured } = await lab.ask('get_node_status', { node: 'pve1', sections: ['reboot'] }, { form: 'structured' });
    expect(structured.reboot.safe).toBe(cannotStart ? 'no' : 'yes');
  });
});

describe.each([
  ['pbs', 'limited to another node'],
  ['fast', 'removed'],
  ['fast', 'disabled'],
])('if %s is %s', (lost, loss) => {
  test('list_backup_jobs leads with the job that will fail', async () => {
    expect((await clusterWithout(lost, loss).ask('list_backup_jobs')).text).toMatch(new RegExp(`^Job \\S+ will fail: .*${lost}`));
  });

  test("check_backup_coverage names that among a VM's issues", async () => {
    const { viewData } = await clusterWithout(lost, loss).ask('check_backup_coverage', { vmid: 100 });
    expect(rows(viewData, 'guests')[0].issues).toEqual([expect.stringMatching(`will fail: .*${lost} is`)]);
  });
});

test("a disabled fleecing storage is no alarm if the job's script may enable it", async () => {
  const lab = clusterWithout('fast', 'disabled');
  for (const job of lab.jobs) job.script = '/usr/local/bin/hook';
  expect(await alarmsOf(lab, 'B04')).toEqual([]);
  expect((await lab.ask('list_backup_jobs')).text).not.toContain('will fail');
});

test('a job for templates needs no fleecing storage', async () => {
  const lab = clusterWithout('fast', 'removed');
  for (const guest of lab.guests) Object.assign(guest, { status: 'stopped', row: { template: 1 } });
  expect(await alarmsOf(lab, 'B04')).toEqual([]);
});

test('an unreachable fleecing storage is not called unused', async () => {
  const { viewData } = await clusterWithout('fast', 'unreachable').ask('check_health', { check: 'S01' });
  expect(rows(viewData, 'details').find(({ on }) => on === 'fast').severity).not.toBe('info');
});

test('the hook script of a container that is off by choice is no alarm, because its backup runs without a start', async () => {
  const lab = clusterWithout('cthooks', 'removed');
  const guest = lab.guests.find(({ config }) => config.hookscript?.startsWith('cthooks'));
  Object.assign(guest, { status: 'stopped', config: { ...guest.config, onboot: 0 } });
  expect(await alarmsOf(lab, 'G24')).toEqual([]);
});

test("a storage that the token can't see isn't called missing", async () => {
  const lab = clusterWithout('fast', 'removed');
  lab.guests[0].config.hookscript = 'fast:snippets/hook.sh';
  lab.responses['/access/permissions'] = ({ query: { path = '/' } }) => {
    const granted = lab.privileges.filter((name) => name !== 'Datastore.Audit' || path.startsWith('/storage/'));
    return { [path]: Object.fromEntries(granted.map((name) => [name, 1])) };
  };
  const reboot = ['get_node_status', { node: 'pve1', sections: ['reboot'] }];
  for (const [tool, args] of [reboot, ['check_health'], ['list_backup_jobs'], ['check_backup_coverage', { vmid: 100 }]])
    expect((await lab.ask(tool, args)).text, tool).not.toContain('not defined');
});

test.each([
  ['G24', 'hooks'],
  ['B04', 'fast'],
])("%s isn't resolved while the state of %s is unknown", (id, name) => {
  const factsWith = (state) => ({
    guests: [guest(100)],
    details: details(detail(guest(100), { hookscript: 'hooks:snippets/hook.sh' })),
    jobs: [job('a', { fleecingStorage: 'fast' })],
    allStorages: ['store', 'hooks', 'fast'].map((each) => definition(each)),
    storages: [storage(name, { state })],
  });
  const checks = healthChecks.filter((check) => check.id === `PVE-${id}`);
  const kindsAfter = (state) => changesAfter(checks, factsWith('inactive'))(factsWith(state)).map(({ kind }) => kind);
  expect([kindsAfter('unknown'), kindsAfter('available')]).toEqual([['unchecked'], ['resolved']]);
});
