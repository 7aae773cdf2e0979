/** Keeps one server running while its cluster changes, and compares its answers with a new server's. */
import { expect } from 'vitest';
import { FAULTS, fill, healthyLab } from '../../contract/agreement/planted-faults.ts';
import { DAY, type HomeLab, NOW } from '../../support/home-lab.ts';
import { linesOf } from '../../support/read-answer.ts';
import { GIB } from '../../support/small-cluster.ts';

type Question = readonly [tool: string, args?: object];

interface Change {
  /** A narrow question whose answer shows the change. It is asked first, before another can have read the data anew. */
  readonly shownBy: Question;
  /** Set if only costly data shows it, so that even a narrow answer may be old. */
  readonly isCostly?: true;
  make(lab: HomeLab): unknown;
}

const NODE = { node: 'pve1' };
const respond = (path: string, data: unknown) => (lab: HomeLab) => Object.assign(lab.responses, { [path]: data });
const planted = (fault: string, ...shownBy: Question): Change => ({ shownBy, make: FAULTS[fault].plant });
const configure = (config: object) => (lab: HomeLab) => Object.assign(lab.guests[0].config, config);
const packages = (version: string) => [
  { Package: 'pve-manager', Version: '9.2.12', OldVersion: version, CurrentState: 'Installed', ManagerVersion: `${version}/0` },
];

export const CHANGES: Readonly<Record<string, Change>> = {
  'a pool degrades': planted('a degraded pool', 'get_node_status', NODE),
  'a pool is suspended': planted('a suspended pool', 'list_node_disks', NODE),
  'a pool fills': planted('a full pool', 'get_guest', { vmid: 100 }),
  'a storage fills': planted('a nearly full storage', 'list_storage', NODE),
  "a thin pool's metadata fills": {
    shownBy: ['check_health', { check: ['S05'] }],
    make: (lab) => Object.assign(lab.responses['/nodes/{node}/disks/lvmthin'][0], { metadata_used: 90 }),
  },
  'a disk is pulled': { shownBy: ['list_node_disks', NODE], make: (lab) => lab.disks.pop() },
  'a disk fails': { ...planted('a failing SSD', 'check_health', { check: ['D01'] }), isCostly: true },
  'a storage grows fast': planted('a storage that fills fast', 'check_health', { check: ['S08'] }),
  'a service dies': planted('a dead scheduler', 'check_health', NODE),
  'the name server is removed': planted('no name server', 'check_health', { check: ['N13'] }),
  'the release changes': planted('an unsupported release', 'check_health', { check: ['V04'] }),
  'a package is upgraded': {
    shownBy: ['list_updates', NODE],
    make: (lab) =>
      Object.assign(lab.responses, { '/nodes/{node}/apt/versions': packages('9.2.12'), '/nodes/{node}/apt/update': [] }),
  },
  'a role gains privileges': {
    shownBy: ['review_access', { user: 'bob@pve' }],
    make: (lab) => Object.assign(lab.responses['/access/roles'][1], { privs: 'Permissions.Modify,Sys.Modify,VM.Allocate' }),
  },
  "a guest's bridge is mistyped": {
    shownBy: ['check_health', { check: ['G22'] }],
    make: configure({ net0: 'virtio=BC:24:11:00:00:64,bridge=vmbr9' }),
  },
  'a guest is locked': { shownBy: ['get_guest', { vmid: 100 }], make: configure({ lock: 'snapshot' }) },
  'a disk is left out of backups': {
    shownBy: ['check_health', { vmid: 100 }],
    make: configure({ scsi1: 'tank:vm-100-disk-1,size=200G,backup=0' }),
  },
  'another guest takes the same MAC address': {
    shownBy: ['check_health', { vmid: 101 }],
    make: configure({ net0: 'virtio=BC:24:11:00:00:65,bridge=vmbr0' }),
  },
  'an agent stops': {
    shownBy: ['check_health', { vmid: 100 }],
    // Its silence is costly to confirm, except for a question about this very guest.
    isCostly: true,
    make: (lab) => Object.assign(lab.guests[0], { agent: 'silent' }),
  },
  "a VM's file system fills": {
    shownBy: ['check_health', { check: ['G28'] }],
    make: (lab) => Object.assign(lab.guests[0], { fileSystems: [{ share: 0.99 }] }),
  },
  'an ISO image is deleted': {
    shownBy: ['check_health', { check: ['G30'] }],
    make: respond('/nodes/{node}/storage/{storage}/content', []),
  },
  'an old snapshot appears': {
    shownBy: ['check_health', { check: ['G12'] }],
    make: respond('/nodes/{node}/qemu/{vmid}/snapshot', [{ name: 'old', snaptime: NOW - 400 * DAY }]),
  },
  'backups are pruned': {
    shownBy: ['check_backup_coverage', { vmid: 100 }],
    isCostly: true,
    make: (lab) => Object.assign(lab.guests[0], { backupAges: [30 * DAY] }),
  },
  'a job is disabled': { shownBy: ['check_health', { vmid: 101 }], make: (lab) => Object.assign(lab.jobs[0], { enabled: 0 }) },
};

const BROAD: readonly Question[] = [
  ['get_cluster_overview'],
  ['check_health'],
  ['check_health', { area: ['storage'] }],
  ['list_guests', { fields: ['vmid', 'ip'] }],
  ['check_capacity'],
];
const NARROW: readonly Question[] = [
  ['check_health', NODE],
  ['check_health', { vmid: 100 }],
  ['check_health', { check: ['D03', 'G22', 'G28', 'V04'] }],
  ['get_guest', { vmid: 100 }],
  ['get_node_status', NODE],
  ['get_node_status', { ...NODE, sections: ['reboot'] }],
];

/** A healthy lab with all that the changes alter. */
function startingLab(): HomeLab {
  const lab = healthyLab();
  FAULTS['full thin metadata'].plant(lab);
  lab.responses['/nodes/{node}/disks/lvmthin'][0].metadata_used = 10;
  // The past weeks can't change, so the history of growth is there from the start, and only today's usage changes.
  FAULTS['a storage that fills fast'].plant(lab);
  fill(lab, 'tank', 0.2);
  lab.disks.push({ devpath: '/dev/sdb', type: 'hdd', serial: 'B1', size: 500 * GIB, health: 'PASSED' });
  lab.addGuest(102, { status: 'stopped', config: { ide2: 'local:iso/setup.iso,media=cdrom' } });
  const grant = (ugid: string, roleid: string) => ({ path: '/', type: 'user', ugid, roleid, propagate: 1 });
  Object.assign(lab.responses, {
    '/nodes/{node}/storage/{storage}/content': [{ volid: 'local:iso/setup.iso', content: 'iso', size: GIB }],
    '/nodes/{node}/apt/versions': packages('9.2.11'),
    '/nodes/{node}/apt/update': packages('9.2.11'),
    '/access/users': ['mcp@pve', 'bob@pve'].map((userid) => ({ userid, enable: 1 })),
    '/access/acl': [grant('mcp@pve', 'Reader'), grant('bob@pve', 'Ops')],
    '/access/roles': [
      { roleid: 'Reader', privs: lab.privileges.join() },
      { roleid: 'Ops', privs: 'VM.Audit' },
    ],
  });
  return lab;
}

const isDated = (text: string): boolean => linesOf(text, 'Note').some((note) => note.startsWith('Read earlier'));
const withoutAge = (text: string): string => text.replace(/^Note: Read earlier.*\n?/m, '').trim();

/** Makes and undoes each change, and asks all questions 15 s later. */
export async function playChanges(names: readonly string[]): Promise<void> {
  const lab = startingLab();
  const server = lab.serve();

  async function askBoth([tool, args]: Question) {
    const { text } = await server.ask(tool, args);
    const newServer = lab.serve(server.clock);
    const fresh = await newServer.ask(tool, args);
    await newServer.close();
    expect(fresh.isError, fresh.text).toBe(false);
    return { text, fresh: fresh.text.trim() };
  }

  async function expectFresh(question: Question, mayBeOld: boolean, when: string): Promise<string> {
    const { text, fresh } = await askBoth(question);
    if (!mayBeOld || !isDated(text)) expect.soft(withoutAge(text), `${when}: ${JSON.stringify(question)}`).toBe(fresh);
    return fresh;
  }

  for (const name of names) {
    const { shownBy, isCostly = false, make } = CHANGES[name];
    const isAboutAgent = name === 'an agent stops';
    // What is costly may be reused for a quarter of an hour.
    await server.pass(1_000);
    for (const [tool, args] of [...BROAD, ...NARROW]) await server.ask(tool, args);
    let before = (await askBoth(shownBy)).fresh;
    for (const [when, apply] of [
      [`after ${name}`, () => make(lab)],
      [`after undoing that ${name}`, () => Object.assign(lab, startingLab())],
    ]) {
      apply();
      await server.pass(15);
      const after = await expectFresh(shownBy, isCostly && !isAboutAgent, when);
      expect(after.replace(/\d/g, ''), `${when}, the answer is the same`).not.toBe(before.replace(/\d/g, ''));
      before = after;
      for (const question of BROAD) await expectFresh(question, true, when);
      for (const question of NARROW) await expectFresh(question, isCostly, when);
    }
  }
  await server.close();
}
