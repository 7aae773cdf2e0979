/** Whether a storage takes writes, and how much is free: every tool and the page say what list_storage says. */
import { expect, test } from 'vitest';
import { z } from 'zod';
import { formatBytes } from '../../../src/answer/units.ts';
import { callForViewData } from '../../../src/server/serve-view.ts';
import { createAlarmLookup } from '../../../src/view/alarms.ts';
import { answerOf, rows } from '../../../src/view/answers.ts';
import { CAPACITY_QUESTIONS } from '../../../src/view/capacity-parts.ts';
import { storagePart } from '../../../src/view/storage-part.ts';
import { toText } from '../../../src/view/tree.ts';
import { type OpenRecording, openRecording } from '../open-recording.ts';

/** One token for each recorded state of a cluster. */
const ROLES = ['readonly', 'audit', 'office-audit', 'shed', 'garage', 'barn', 'barn-healthy', 'mill', 'mill-healthy'] as const;
const MIB = 2 ** 20;

const Row = z.object({
  storage: z.string(),
  node: z.string().nullish(),
  nodes: z.array(z.string()).optional(),
  state: z.string().nullish(),
  free_bytes: z.number().nullish(),
  fits: z.boolean().optional(),
  free_after_bytes: z.number().optional(),
});
type Row = z.infer<typeof Row>;

async function table({ call }: OpenRecording, tool: string, args = {}, name = 'storages'): Promise<Row[]> {
  const { structured } = await call(tool, args, { form: 'structured', maxChars: 1_000_000 });
  return z.array(Row).nonempty().parse(structured?.[name]);
}

test.for(ROLES)('%s', async (role, { onTestFinished }) => {
  const recording = openRecording(role);
  onTestFinished(recording.close);
  const list = await table(recording, 'list_storage');
  function listed({ storage, node, nodes }: Row): Row {
    const on = node ?? nodes?.[0] ?? 'shared';
    return Row.parse(list.find((row) => row.storage === storage && (on === 'shared' || row.nodes?.includes(on))));
  }
  const verdict = ({ storage, state, free_bytes }: Row) => [storage, state ?? 'available', free_bytes ?? undefined];

  const { reply } = await callForViewData(recording.runtime, CAPACITY_QUESTIONS['Capacity'], {});
  const onPage = z
    .array(Row)
    .nonempty()
    .parse(rows(answerOf(reply), 'storages'));
  for (const row of [...onPage, ...(await table(recording, 'check_capacity'))])
    expect(verdict(row)).toEqual(verdict(listed(row)));

  const candidates = await table(recording, 'check_capacity', { disk: '1M' }, 'candidate_storages');
  for (const row of candidates.filter(({ fits }) => fits)) {
    expect(listed(row).state, row.storage).toBe('available');
    expect(row.free_after_bytes, row.storage).toBeLessThanOrEqual(Number(listed(row).free_bytes) - MIB);
  }
});

test("a Ceph pool at its quota leads the page's storages, and is unwritable for its guest", async ({ onTestFinished }) => {
  const recording = openRecording('barn');
  onTestFinished(recording.close);
  const { reply } = await callForViewData(recording.runtime, CAPACITY_QUESTIONS['Capacity'], {});
  const [archive, vmpool] = rows(answerOf(reply), 'storages');
  expect(archive).toMatchObject({ storage: 'archive', state: 'unwritable', free_bytes: 0 });
  expect(formatBytes(Number(vmpool?.['free_bytes']))).toBe('254.8 MiB');
  const page = storagePart({ cluster: 'barn', card: false, live: false }, { Capacity: reply }, createAlarmLookup(undefined));
  expect(toText(page)).toContain('archive is unwritable');
  expect((await recording.call('get_guest', { vmid: 110 })).text).toContain('Its storage, archive, takes no writes');
});
