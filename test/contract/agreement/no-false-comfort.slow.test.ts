/**
 * If the full check alarms about something, an answer that clears or recommends it names that alarm. If the answer chose not
 * to read the evidence, it says so, and the call that it suggests finds the alarm.
 */
import { describe, expect, test } from 'vitest';
import { rows } from '../../../src/view/answers.ts';
import type { HomeLab } from '../../support/home-lab.ts';
import { headlineOf, linesOf } from '../../support/read-answer.ts';
import { FAULTS, healthyLab, replicate } from './planted-faults.ts';

const TOPICS = [...new Set(Object.values(FAULTS).flatMap(({ topics }) => topics))];

/** The tools that list a topic's objects. Their all-clear must name its `scope`, and no check in that scope may alarm beside it. */
const LISTS = {
  disks: { tool: 'list_node_disks', comfort: /^no problems/i, scope: /in the ZFS pools/, checksInScope: ['D03', 'D04', 'S05'] },
  network: { tool: 'list_node_network', comfort: /^found no/i, scope: /down or missing/, checksInScope: ['W04', 'W05', 'W06'] },
  replication: { tool: 'list_replication', comfort: /on schedule/, scope: /replica is .* old/, checksInScope: ['R01', 'R02'] },
};

test.each(Object.values(LISTS))('$tool gives its all-clear while nothing is wrong', async ({ tool, comfort }) => {
  const lab = healthyLab();
  replicate(lab);
  expect(headlineOf((await lab.ask(tool, { node: 'pve1' })).text)).toMatch(comfort);
});

async function alarmsOf(lab: HomeLab, args = {}) {
  const { viewData } = await lab.ask('check_health', args);
  return rows(viewData, 'details').filter(({ severity }) => severity !== 'info');
}

test('the lab has no alarm until a fault is planted', async () => {
  expect(await alarmsOf(healthyLab())).toEqual([]);
});

describe.each(Object.entries(FAULTS))('%s', (_, fault) => {
  const { check, topics, isOfCluster, vmid, storage, concernsGuests, skippedOnGuest, skippedOnNode, inGuestNetwork, plant } =
    fault;
  const lab = healthyLab();
  plant(lab);
  const findAlarm = async (args = {}) => (await alarmsOf(lab, args)).find((alarm) => alarm.check === `PVE-${check}`);

  /** The calls about the fault's node, guest and storage, and about whatever depends on them or recommends that storage. */
  function narrowQuestions() {
    const questions = [['get_cluster_overview', {}]];
    if (topics.includes('updates')) questions.push(['list_updates', {}]);
    if (isOfCluster) return questions;
    if (vmid === undefined) questions.push(['get_node_status', { node: 'pve1' }], ['check_health', { node: 'pve1' }]);
    else questions.push(['get_guest', { vmid }], ['check_health', { vmid }]);
    const content = lab.storages.find((row) => row.storage === storage)?.content ?? '';
    if (content.includes('images')) questions.push(['check_capacity', { disk: '1G' }]);
    if (concernsGuests) questions.push(['get_guest', { vmid: 100 }], ['check_health', { vmid: 100 }]);
    if (content.includes('backup'))
      questions.push(
        ['list_backup_jobs', {}],
        ['check_backup_coverage', {}],
        ['check_backup_coverage', { vmid: 100 }],
        ['check_health', { area: ['backups'], vmid: 100 }],
      );
    return questions;
  }

  test('is an alarm of the full check and of its topics, and of no other', async () => {
    expect(await findAlarm()).toBeDefined();
    for (const topic of topics) {
      expect(await findAlarm({ area: [topic] }), topic).toBeDefined();
      expect(await findAlarm({ area: [topic], node: 'pve1' }), `${topic} on the node`).toBeDefined();
    }
    expect(await findAlarm({ area: TOPICS.filter((topic) => !topics.includes(topic)) })).toBeUndefined();
  });

  const networkQuestions = [
    ['get_guest_network', {}],
    ['get_guest', { sections: ['network'] }],
    ['get_guest', {}],
  ];
  test.each(inGuestNetwork ? networkQuestions : [])('is as severe in %s %j, and only for its own guest', async (tool, args) => {
    const findingsOf = async (guest) => rows((await lab.ask(tool, { ...args, vmid: guest })).viewData, 'findings');
    const { severity } = await findAlarm();
    expect(await findingsOf(vmid ?? 100)).toContainEqual(expect.objectContaining({ id: `PVE-${check}`, severity }));
    expect((await findingsOf(101)).map(({ id }) => id)).not.toContain(`PVE-${check}`);
  });

  test.each(topics.filter((topic) => topic in LISTS))(
    'gets no all-clear from the list of %s, unless that covers less',
    async (topic) => {
      const { tool, comfort, scope, checksInScope } = LISTS[topic];
      const listedLab = healthyLab();
      replicate(listedLab);
      plant(listedLab);
      const headline = headlineOf((await listedLab.ask(tool, { node: 'pve1' })).text);
      if (checksInScope.includes(check)) expect(headline).not.toMatch(comfort);
      else if (comfort.test(headline)) expect(headline).toMatch(scope);
    },
  );

  test.each(narrowQuestions())('gets no comfort from %s %j', async (tool, args) => {
    const { text, viewData } = await lab.ask(tool, args);
    const ids = ['findings', 'details'].flatMap((table) => rows(viewData, table).map((row) => row.id ?? row.check));
    const isNamed = ids.includes(`PVE-${check}`) || linesOf(text, 'Next').some((step) => step.includes(`check=${check}`));
    const comforts = /no problems|fits best|fresh backup|every guest is in|^found no updates[^.]*\.$/i.test(headlineOf(text));
    if (isNamed || !comforts) return expect(headlineOf(text)).not.toMatch(/no problems found/i);

    if (args.vmid === undefined) {
      expect(text).toMatch(/^.*quick check[\s\S]*\nNext: check_health/);
      return expect(await findAlarm(args)).toBeDefined();
    }
    // An answer about a guest names what it skipped in its last line.
    const admission = linesOf(text, 'Not checked').join();
    if (skippedOnNode !== undefined) {
      expect(admission).toMatch(new RegExp(`the node's [^.;]*${skippedOnNode}`));
      return expect(await findAlarm({ node: 'pve1' })).toBeDefined();
    }
    expect(tool).toBe('get_guest');
    expect(admission).toMatch(new RegExp(`${skippedOnGuest}[^.;]* \\(see check_health vmid=`));
    expect(await findAlarm(args)).toBeDefined();
  });
});
