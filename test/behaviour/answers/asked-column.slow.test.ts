/** A list's opening sums up the column that was asked for, and claims no more than was read. */
import { describe, expect, test } from 'vitest';
import { HomeLab } from '../../support/home-lab.ts';
import { labWithPool, limitTo } from '../../support/limited-labs.ts';
import { cursorOf, headlineOf, openingOf } from '../../support/read-answer.ts';
import { labWith } from '../../support/several-labs.ts';

const open = async (lab: HomeLab, tool: string, args = {}) => openingOf((await lab.ask(tool, args)).text);

describe('list_guests', () => {
  function mixedLab(): HomeLab {
    const lab = new HomeLab();
    lab.addGuest(100, { config: { bios: 'ovmf' }, row: { hastate: 'started', tags: 'web', pool: 'shop' } });
    lab.addGuest(101, { uptime: 7_200, config: { bios: 'seabios' } });
    lab.addGuest(102, { type: 'lxc', status: 'stopped', config: { onboot: 0 } });
    lab.addGuest(103, { status: 'stopped', row: { template: 1 } });
    return lab;
  }

  test.each([
    ['name,onboot', 'onboot is 1 for g100 and g101; 0 for g102.'],
    ['bios', 'bios is ovmf for g100; seabios for g101.'],
    ['ha', 'ha is not set for g101 and g102; started for g100.'],
    ['tags', 'tags is not set for g101 and g102; web for g100.'],
    ['pool', 'pool is not set for g101 and g102; shop for g100.'],
    ['uptime', 'uptime is highest for g100 (10 d), and lowest for g101 (2 h).'],
  ])('fields=%s leaves out templates, and guests that can have no value', async (fields, expected) => {
    expect(await open(mixedLab(), 'list_guests', { fields })).toContain(expected);
  });

  test('a pool that may be hidden is unknown', async () => {
    const lab = limitTo(labWithPool(), ['/vms/102']);
    expect(await open(lab, 'list_guests', { fields: 'pool' })).toContain('pool is known for 0 of 1 guest');
  });

  test('no page sums up a column that it has read for only some guests', async () => {
    const lab = mixedLab();
    const { text } = await lab.ask('list_guests', { fields: 'bios', limit: 2 });
    expect(openingOf(text)).not.toContain('bios is');
    expect(await open(lab, 'list_guests', { fields: 'bios', limit: 2, cursor: cursorOf(text) })).not.toContain('bios is');
  });

  test.each([{ fields: 'notes' }, { by: 'notes' }])('notes stay out of the opening of %o', async (args) => {
    const lab = new HomeLab();
    lab.notes = true;
    lab.addGuest(100, { config: { description: 'all is well' } });
    const { text } = await lab.ask('list_guests', args);
    expect(text).toContain('all is well');
    expect(openingOf(text)).not.toContain('all is well');
  });

  test.each([
    [{ where: 'onboot=1' }, false],
    [{ where: 'onboot=1', sort: 'cpu' }, false],
    [{ fields: 'memory' }, false],
    [{ where: 'memory>1G' }, true],
    [{ where: 'onboot=1', fields: 'cpus' }, true],
  ])('%o adds up CPUs and memory: %s', async (args, hasTotals) => {
    const { text } = await labWith(100, 101).ask('list_guests', args);
    expect(text).toContain('g101');
    expect(text.includes('4 CPUs and 4 GiB')).toBe(hasTotals);
  });
});

describe('list_nodes', () => {
  function threeNodes(): HomeLab {
    return Object.assign(new HomeLab(), { nodes: ['pve1', 'pve2', 'pve3'] });
  }

  test('the version of an offline node is unknown', async () => {
    const lab = Object.assign(threeNodes(), { offlineNodes: ['pve3'] });
    expect(await open(lab, 'list_nodes', { fields: 'version' })).toContain('9.2.11 for pve1 and pve2; unknown for 1 node');
  });

  test('the end of a subscription that a node lacks is not unknown', async () => {
    const lab = threeNodes();
    lab.responses['/nodes/{node}/subscription'] = ({ node }) =>
      node === 'pve1' ? { status: 'active', nextduedate: '2027-05-01' } : { status: 'notfound' };
    expect(headlineOf((await lab.ask('list_nodes', { fields: 'subscription_ends' })).text)).toMatch(/2027-05-01 for pve1\.$/);
  });

  test('a node that is quite idle is the idlest', async () => {
    const lab = threeNodes();
    lab.responses['/cluster/resources'] = [0.5, 0.2, 0].map((cpu, index) => ({
      ...{ type: 'node', node: lab.nodes[index], status: 'online' },
      ...{ cpu, maxcpu: 8, mem: 1, maxmem: 2, uptime: 9_000 },
    }));
    expect(await open(lab, 'list_nodes')).toContain('lowest on pve3');
  });
});

describe('check_backup_coverage', () => {
  function labWithOldBackup(): HomeLab {
    const lab = labWithPool();
    lab.addGuest(103, { backupAges: [2_000_000] });
    return lab;
  }

  test.each([
    [{ fields: 'took' }, "The last backup's duration is known for 0 of 4 guests"],
    [{ fields: 'archive_size' }, "The last backup's size is known for 0 of 4 guests"],
  ])('%o begins with the figure, and keeps the alarm', async (args, expected) => {
    const headline = headlineOf((await labWithOldBackup().ask('check_backup_coverage', args)).text);
    expect(headline.startsWith(expected)).toBe(true);
    expect(headline).toContain('103');
  });

  test.each([{}, { fields: 'took', state: 'stale' }])('%o has no figure, which would be that of all guests', async (args) => {
    const opening = await open(labWithOldBackup(), 'check_backup_coverage', args);
    expect(opening).toContain('103');
    expect(opening).not.toContain("last backup's");
  });
});
