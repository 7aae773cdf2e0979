/** A guest's history follows it from node to node. VMs 100, 101 and 116 and container 200 are under HA, and now on pve1. */

import type { JournalRow } from 'fake-proxmox/world/journal.ts';
import { describe, expect, test } from 'vitest';
import { DAY } from '../../../src/util/time/durations.ts';
import { cases as ofCluster } from '../../contract/health/cases-cluster.ts';
import { cases as ofHa } from '../../contract/health/cases-ha.ts';
import { findingsOf } from '../../support/findings-of.ts';
import { knet, MONTH, openStory, type Story, type StoryTask } from '../../support/ha-story.ts';
import { reviewFrom } from '../../support/small-cluster.ts';

const startOf = (id: number, node: string, ago: number, more: Partial<StoryTask> = {}): StoryTask => ({
  ...{ type: id === 200 ? 'vzstart' : 'qmstart', id, node, ago, who: 'HA' },
  ...more,
});

function recoveries(from: string, ago: number): JournalRow[] {
  return [
    `fencing: acknowledged - got agent lock for node '${from}'`,
    ...['vm:116', 'ct:200'].map((sid) => `recover service '${sid}' from fenced node '${from}' to node 'pve1'`),
  ].map((text) => [ago, `pve-ha-crm[153]: ${text}`]);
}

const GONE = 'no such logical volume pve/vm-200-disk-0';

/** pve2 is cut off and fenced. HA restarts 116 on pve1, and can't start 200, whose root disk is local. */
function fenced(ago = 1_200): Story {
  return {
    uptimes: { pve2: ago - 100, 116: ago - 10 },
    failed: [200],
    tasks: [
      ...[116, 200].map((id) => startOf(id, 'pve2', MONTH)),
      { node: 'pve2', type: 'aptupdate', ago: ago + DAY },
      { node: 'pve2', type: 'startall', ago: ago - 130 },
      startOf(116, 'pve1', ago - 10),
      startOf(200, 'pve1', ago - 10, { status: GONE }),
    ],
    journals: {
      pve1: [knet(ago + 130, 'link: host: 2 link: 0 is down'), ...recoveries('pve2', ago)],
      pve2: [
        [ago + 4_000, 'systemd[1]: Started cron.service.'],
        knet(ago + 130, 'link: host: 1 link: 0 is down'),
        [ago + 110, 'pmxcfs[280]: [status] notice: node lost quorum', 5],
        [ago + 77, 'watchdog-mux[106]: client (PID 5841) watchdog expired - disable watchdog updates'],
        [ago - 100, 'kernel: Linux version 6.14.0', 5],
      ],
    },
  };
}

const ask = async (story: Story, tool: string, args = {}) => (await openStory(story)).ask(tool, args);
const saidBy = ({ summary, notes = [] }) => [summary, ...notes].join('\n');
const STRANDED = /local-lvm:vm-200-disk-0 should still be on (\w+)/;

describe('a fencing', () => {
  test("leads the guest's answer, with its steps, and leads on to the guest's timeline", async () => {
    const answer = await ask(fenced(), 'get_guest', { vmid: 116 });
    expect(answer.summary).toMatch(/pve2 was fenced .*links.*quorum.*watchdog.*restarted the guest on pve1/);
    expect(answer.next[0]).toMatch(/^get_incident_timeline vmid=116/);
  });

  test('is one incident across the nodes, with the lost link first', async () => {
    const { incidents, events } = await ask(fenced(), 'get_incident_timeline', { since: '1h' });
    expect(incidents.filter(({ fault }) => !/replication|logins/.test(fault))).toMatchObject([
      { node: 'pve2', fault: 'fenced', boot: 'abrupt', guests: ['116', '200'] },
    ]);
    expect(events.filter(({ source }) => source === 'ha')).toContainEqual(
      expect.objectContaining({ node: 'pve2', what: expect.stringContaining('116, 200 to pve1') }),
    );
  });

  test("stands in the guest's timeline with the lines of the node that it was on, but not those after it had left", async () => {
    const story = fenced();
    const later: JournalRow = [300, 'kernel: EXT4-fs error (device sda1): ext4_find_entry:1455: reading directory lblock 0', 2];
    const journals = { ...story.journals, pve2: [...story.journals.pve2, later] };
    const { events } = await ask({ ...story, journals }, 'get_incident_timeline', { vmid: 116, since: '1h' });
    const ofFormer = events.filter(({ node }) => node === 'pve2');
    expect(ofFormer.map(({ source }) => source)).toEqual(['journal', 'journal', 'journal', 'ha', 'boot']);
  });

  test.each([1_200, 3 * DAY])('of %i seconds ago is told by get_ha_status', async (ago) => {
    expect(saidBy(await ask(fenced(ago), 'get_ha_status'))).toMatch(
      /pve2 was fenced.*watchdog.*116, 200 to pve1.*of 200 should still be on pve2/s,
    );
  });

  test('is only probable without Sys.Syslog', async () => {
    const story: Story = { ...fenced(), role: 'auditor' };
    expect(saidBy(await ask(story, 'get_ha_status'))).toMatch(/pve2 was probably fenced.*116, 200 to pve1/s);
    expect(STRANDED.exec(saidBy(await ask(story, 'get_guest', { vmid: 200 })))?.[1]).toBe('pve2');
  });

  test.each(['logs', 'auditor'] as const)("of a node that hasn't come back is found by the token %s", async (role) => {
    const tasks = [startOf(116, 'pve1', 1_190), startOf(200, 'pve1', 1_190, { status: GONE })];
    const story = {
      role,
      tasks,
      failed: [200],
      lostAgo: 1_330,
      uptimes: { 116: 1_190 },
      journals: { pve1: recoveries('pve3', 1_200) },
    };
    expect(saidBy(await ask(story, 'get_ha_status'))).toMatch(/pve3 was (probably )?fenced.*116, 200 to pve1/s);
    const said = saidBy(await ask(story, 'get_guest', { vmid: 200 }));
    expect([STRANDED.exec(said)?.[1], said]).toEqual(['pve3', expect.stringContaining('bring pve3 back')]);
  });

  test("isn't made up if somebody moved a configuration and started the guest", async () => {
    const tasks = [startOf(116, 'pve2', MONTH), startOf(116, 'pve1', 900, { who: 'root@pam' })];
    const { events } = await ask({ tasks, uptimes: { 116: 900 } }, 'get_incident_timeline', { vmid: 116, since: '1h' });
    expect(events.filter(({ name, what }) => /fenced/.test(what ?? name))).toEqual([]);
  });

  test("leads N17's advice to the cluster network", async () => {
    const commandAfter = async (story: Story) =>
      JSON.stringify(await ask(story, 'check_health', { check: 'N17' })).includes('corosync-cfgtool');
    const story = fenced();
    const powerCut = { ...story, journals: { pve2: story.journals.pve2.filter(([, line]) => /^(kernel|systemd)/.test(line)) } };
    expect([await commandAfter(story), await commandAfter(powerCut)]).toEqual([true, false]);
  });
});

test.each([{}, { sections: ['migration'] }, { sections: ['tasks'] }])(
  'a guest that HA moved off its local disk is told where that is: %o',
  async (args) => {
    const answer = await ask(fenced(), 'get_guest', { vmid: 200, ...args });
    expect(saidBy(answer)).toMatch(/should still be on pve2/);
  },
);

test('the way back to the disk names both folders', async () => {
  expect(saidBy(await ask(fenced(), 'get_guest', { vmid: 200 }))).toMatch(/nodes\/pve1\/lxc\/ to \/etc\/pve\/nodes\/pve2\/lxc\//);
});

describe('who moved or started a guest', () => {
  const live: Story = {
    uptimes: { 116: 595 },
    tasks: [
      startOf(116, 'pve2', MONTH),
      { node: 'pve2', type: 'qmigrate', id: 116, ago: 600, seconds: 30, who: 'HA' },
      startOf(116, 'pve1', 597, { who: 'root@pam' }),
    ],
  };

  test.each([
    ['HA', /started .* by HA,/],
    ['root@pam', /started .* by root@pam/],
  ])('the log tells that %s did', async (who, expected) => {
    const tasks = [startOf(116, 'pve1', MONTH), startOf(116, 'pve1', 600, { who })];
    expect(saidBy(await ask({ tasks, uptimes: { 116: 600 } }, 'get_guest', { vmid: 116 }))).toMatch(expected);
  });

  test.each([{ vmid: 116 }, { node: 'pve1' }])('a live migration is no boot: %o', async (args) => {
    const { events } = await ask(live, 'get_incident_timeline', { ...args, since: '1h' });
    expect(events.filter(({ source }) => source === 'boot')).toEqual([]);
    expect(events.map(({ what }) => what)).toContainEqual(expect.stringContaining('live migration from pve2'));
  });

  test('maintenance mode is named for the guest that it moved, and for no other', async () => {
    const story = await openStory({ ...live, inMaintenance: 'pve2' });
    const answers = [await story.ask('get_guest', { vmid: 116 }), await story.ask('get_guest', { vmid: 101 })];
    expect(answers.map((answer) => saidBy(answer).includes('pve2 is in maintenance mode'))).toEqual([true, false]);
  });

  test('maintenance mode is named in the overview, and where it keeps HA from recovering a guest', async () => {
    const cluster = {
      nodes: { n1: {}, n2: { lrm: 'maintenance mode' }, n3: { vmbr0: { iface: 'vmbr9' } } },
      guests: { 100: { ha: 'started' } },
    };
    expect(findingsOf('H13', { placement: reviewFrom(cluster) })[0]?.evidence).toContain('n2 is in maintenance mode');
    expect((await ask({ inMaintenance: 'pve2' }, 'get_cluster_overview')).summary).toContain('pve2 is in maintenance mode');
  });

  test('a relocation names the start that failed', async () => {
    const tasks = [
      startOf(116, 'pve2', 700, { status: "bridge 'vmbr7' does not exist" }),
      { node: 'pve2', type: 'qmigrate', id: 116, ago: 680, who: 'HA' },
      startOf(116, 'pve1', 660),
    ];
    expect(saidBy(await ask({ tasks, uptimes: { 116: 660 } }, 'get_guest', { vmid: 116 }))).toMatch(/moved off pve2 .*vmbr7/);
  });
});

describe('a request to HA', () => {
  const request = { node: 'pve1', type: 'hamigrate', id: 116, ago: 900, who: 'ops@pve' };

  test('leads to the task that carried it out', async () => {
    const story = await openStory({
      tasks: [request, { node: 'pve1', type: 'qmigrate', id: 116, ago: 885, who: 'HA', status: 'migration problems' }],
    });
    const { summary, next } = await story.ask('get_task', { upid: story.upidOf('hamigrate') });
    expect([summary, next[0]]).toEqual([expect.stringContaining('failed'), expect.stringContaining(story.upidOf('qmigrate'))]);
  });

  test("doesn't take the work of a later request for its own", async () => {
    const work = { node: 'pve1', type: 'qmigrate', id: 116, ago: 780, who: 'HA' };
    const story = await openStory({ tasks: [request, { ...request, ago: 800 }, work] });
    const { next } = await story.ask('get_task', { upid: story.world.tasks.get('pve1').at(-1).upid });
    expect(next[0]).toMatch(/^get_ha_status/);
  });
});

test('a migration that an ISO image blocked says to eject it', async () => {
  const log = [
    "can't migrate local disk 'local:iso/drivers.iso': can't live migrate attached local disks without with-local-disks option",
  ];
  const story = await openStory({
    tasks: [{ node: 'pve1', type: 'qmigrate', id: 116, ago: 900, status: 'migration aborted', log }],
  });
  const answers = [await story.ask('get_task', { upid: story.upidOf('qmigrate') }), await story.ask('get_guest', { vmid: 116 })];
  for (const answer of answers) expect(JSON.stringify(answer)).toContain('eject it');
});

test('a guest that has stayed where it is costs no journal but its own, and no log of a task', async () => {
  const story = await openStory({ tasks: [startOf(116, 'pve1', MONTH)] });
  await story.ask('get_guest', { vmid: 116 });
  expect(story.h.demo.requests.filter(({ path }) => /pve2\/journal|qmstart.*\/log/.test(path))).toEqual([]);
  // Any node can have deleted its backups.
  expect(story.h.demo.requests.filter(({ path }) => path.includes('pve2/tasks'))).toHaveLength(1);
});

test("list_guests reads the guests' storages only if fields= asks for them", async () => {
  const story = await openStory({});
  await story.ask('list_guests');
  expect(story.h.demo.requests.filter(({ path }) => path.endsWith('/config'))).toEqual([]);
  const { guests } = await story.ask('list_guests', { query: '116', fields: ['vmid', 'storages'] });
  expect(guests).toMatchObject([{ vmid: 116, storages: ['ceph-rbd'] }]);
});

test("Q02's command runs on a node that is there, and H01 says that disabling stops the guest", () => {
  const [offline] = findingsOf('Q02', ofCluster['PVE-Q02'].fires);
  expect(offline.command).toMatch(/^pvecm status/);
  expect(findingsOf('H01', ofHa['PVE-H01'].fires)[0].remark).toContain('stops the guest');
});
