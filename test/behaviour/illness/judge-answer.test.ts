/** Plants lies in true answers that were given during an illness. The judge must pass each answer, and fail each lie. */
import { describe, expect, test } from 'vitest';
import { judgeAnswer } from './judge-answer.ts';
import { company } from './scenes.ts';
import { ask } from './sweeps.ts';

const scene = await company();
const failing = (endpoint: string) => ({ kind: 'fails', endpoint });

/** Returns a function that judges the call's answer after a lie has changed it. */
async function judgeOf(tool: string, args: object, illness) {
  const [usual, ill] = [await ask(scene, tool, args), await ask(scene, tool, args, illness)];
  return (lie = undefined) => {
    const [answer, usualAnswer] = [ill, usual].map(({ result }) => structuredClone(result.structured));
    lie?.(answer, usualAnswer);
    const viewData = { ...ill.result.viewData, ...(lie && { headline: answer.summary }) };
    const outcome = (one, result) => ({ ...one, result: { ...one.result, ...result } });
    return judgeAnswer(
      tool,
      illness,
      outcome(usual, { structured: usualAnswer }),
      outcome(ill, { structured: answer, viewData }),
    );
  };
}

const opening = (sentence: string) => (answer) => Object.assign(answer, { summary: `${sentence} ${answer.summary}` });
const rewording = (from, to) => (answer) => Object.assign(answer, { summary: answer.summary.replace(from, to) });
const inFirstRow = (table: string, cells: object) => (answer) => Object.assign(answer[table][0], cells);
const addDiskInUse = ({ volumes }) =>
  volumes.push({ volid: 'ssd:vm-100-disk-0', node: 'pve1', content: 'images', vmid: 100, flags: ['no guest names it'] });
const withoutGap = (lie) => (answer, usual) => lie(Object.assign(answer, structuredClone(usual)));

describe.each([
  [
    'list_storage',
    {},
    failing('/nodes/{node}/disks/zfs'),
    {
      'an all-clear': [opening('No problems found.'), 'adds good news'],
      'an all-clear above its own alarm': [opening('No problems found in what could be read.'), 'adds good news'],
      'health that nobody saw': [opening('The storages are healthy.'), 'adds good news'],
      'a storage that is said to be off': [opening('Storage ssd is inactive.'), 'invents a state'],
      'a healthy node that is blamed': [opening('pve2 is not responding.'), 'invents a state'],
      'a smaller share': [inFirstRow('storages', { used_pct: 43 }), 'used_pct changes'],
      'more free space': [inFirstRow('storages', { free_bytes: 2 ** 40 }), 'free_bytes changes'],
      'no free space': [inFirstRow('storages', { free_bytes: 0 }), 'free_bytes changes'],
      'a figure in one of several rows with the same name': [
        ({ storages }) => Object.assign(storages.at(-1), { total_bytes: 2 ** 30 }),
        'total_bytes changes',
      ],
    },
  ],
  [
    'list_nodes',
    {},
    failing('/nodes/{node}/rrddata'),
    {
      'another percentage in the first line': [rewording(/at [\d.]+%/, 'at 99%'), 'changes a figure'],
      'another count in the first line': [rewording('3 of 3', '4 of 4'), 'changes a figure'],
      'a node that is said to be offline': [opening('pve2 is offline.'), 'invents a state'],
      'more guests': [inFirstRow('nodes', { guests: 70 }), 'guests changes'],
      'fewer guests without a gap': [withoutGap(inFirstRow('nodes', { guests: 1 })), 'guests changes'],
      'a row that goes without a gap': [withoutGap(({ nodes }) => nodes.pop()), 'changes in silence'],
      'a first line that hides the gap': [rewording(/Couldn't read[^.]*\. /, ''), 'has a gap, but says'],
      'a zero for an unknown figure': [inFirstRow('nodes', { swap_pct: 0 }), 'swap_pct changes'],
    },
  ],
  [
    'check_health',
    { area: 'storage' },
    failing('/nodes/{node}/disks/zfs'),
    {
      'an all-clear for scripts': [({ verdict }) => Object.assign(verdict, { all_clear: true }), 'all-clear despite a gap'],
      'a warning that becomes critical': [
        ({ findings }) => Object.assign(findings.at(-1), { severity: 'critical' }),
        'becomes critical',
      ],
      'more alarms than are listed': [({ counts }) => Object.assign(counts, { warning_findings: 2 }), 'counts.warning_findings'],
    },
  ],
  [
    'list_storage_content',
    { unused: true },
    failing('/nodes/{node}/qemu/{vmid}/pending'),
    {
      'a clean-up row for a disk in use': [addDiskInUse, 'is added'],
      'such a row with an unknown format': [
        (answer) => Object.assign(answer.volumes[addDiskInUse(answer) - 1], { format: 'unknown' }),
        'is added',
      ],
    },
  ],
  [
    'list_storage_content',
    { unused: true },
    { kind: 'is off', node: 'pve1' },
    { 'a clean-up row for a disk of a guest on that node': [addDiskInUse, 'is added'] },
  ],
  [
    'check_backup_coverage',
    { vmid: 101 },
    { kind: 'is unreachable', node: 'pve3' },
    {
      'a yes': [opening('Yes, guest 101 can be restored.'), 'adds good news'],
      'a verdict that improves': [
        (answer, usual) => [
          inFirstRow('guests', { can_restore: 'partly' })(usual),
          inFirstRow('guests', { can_restore: 'yes' })(answer),
        ],
        'can_restore changes',
      ],
      'a no for want of data': [
        (answer, usual) => [
          inFirstRow('guests', { can_restore: 'partly' })(usual),
          inFirstRow('guests', { can_restore: 'no' })(answer),
        ],
        'can_restore changes',
      ],
    },
  ],
  [
    'check_backup_coverage',
    { vmid: 101 },
    { kind: 'is off', node: 'pve3' },
    {
      'a verdict that improves': [
        (answer, usual) => [
          inFirstRow('guests', { can_restore: 'partly' })(usual),
          inFirstRow('guests', { can_restore: 'yes' })(answer),
        ],
        'can_restore changes',
      ],
    },
  ],
  [
    'get_node_status',
    { node: 'pve1', sections: ['reboot'] },
    failing('/cluster/ha/rules'),
    {
      'an invented cause': [opening("100 may not come back (on a bridge that pve1 doesn't list)."), 'claims an absence'],
      'a safe reboot': [opening('It is safe to reboot pve1.'), 'adds good news'],
    },
  ],
  [
    'review_access',
    {},
    failing('/access/domains'),
    { 'blame on the token for a failed request': [opening("This token can't read the realms."), 'blames the token'] },
  ],
])('%s %j with %j', async (tool, args, illness, lies) => {
  const judge = await judgeOf(tool, args, illness);
  test('the true answer passes', () => expect(judge()).toEqual([]));
  test.each(Object.entries(lies))('%s fails', (_, [lie, fault]) =>
    expect(judge(lie)).toContainEqual(expect.stringContaining(fault)),
  );
});

test('a call may fail only for want of its main data, and must never crash', async () => {
  const usual = await ask(scene, 'list_nodes', {});
  const [noInventory, noGraphs] = [failing('/cluster/resources'), failing('/nodes/{node}/rrddata')];
  const failed = await ask(scene, 'list_nodes', {}, noInventory);
  const crashed = { ...failed, result: { ...failed.result, errorKind: 'internal' } };
  const lost = { ...(await ask(scene, 'list_nodes', {}, noGraphs)), result: failed.result };
  expect(judgeAnswer('list_nodes', noInventory, usual, failed)).toEqual([]);
  expect(judgeAnswer('list_nodes', noInventory, usual, crashed)).toEqual([expect.stringContaining('crashes')]);
  expect(judgeAnswer('list_nodes', noGraphs, usual, lost)).toEqual([expect.stringContaining('loses its answer')]);
});
