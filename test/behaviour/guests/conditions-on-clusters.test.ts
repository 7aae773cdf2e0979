/** Pages through `where=` on two clusters that have the same VMIDs, while time runs out on one of them. */
import { expect, test } from 'vitest';
import { mergeAnswers } from '../../../src/answer/merge-clusters.ts';
import { resumeAt } from '../../../src/answer/merge-pages.ts';
import { pageOf, progressOf } from '../../../src/answer/page.ts';
import { createCallContext } from '../../../src/api/call.ts';
import { readAnswer } from '../../../src/toolkit/run-tool.ts';
import { listGuests } from '../../../src/tools/guest-list/list-guests.ts';
import { openFleet } from './random-fleet.ts';

const GUESTS = 30;

async function openCluster(cluster, { onboot, configMs }) {
  const { lab } = await openFleet(cluster, { guests: GUESTS });
  for (const { detail } of lab.demo.world.guests.values()) Object.assign(detail.config, { onboot });
  lab.takes = ({ path }) => (path.endsWith('config') ? configMs : 0);
  const { session } = lab.start({ role: 'auditor' });
  return async (prepared, after) => {
    const position = { after: resumeAt(after, cluster), asked: 0 };
    return { cluster, answer: await lab.run(readAnswer(listGuests, prepared, createCallContext([session], {}), position)) };
  };
}

test.each([[{}], [{ limit: 6, fields: ['snapshots'] }]])(
  'a slow cluster without matches hides none of the other (%j)',
  async (args) => {
    const readers = [
      await openCluster('fast', { onboot: 1, configMs: 0 }),
      await openCluster('slow', { onboot: 0, configMs: 6_000 }),
    ];
    const prepared = listGuests.prepare({ where: ['onboot=1'], ...args });
    const { limit } = prepared;
    const pages = [];
    let after: Parameters<typeof resumeAt>[0];
    do {
      const parts = await Promise.all(readers.map((read) => read(prepared, after)));
      if (after === undefined) expect(parts[1].answer.sections.guests.unfinished).toBeDefined();
      const page = pageOf(mergeAnswers(listGuests.output, parts, { after, limit }).sections.guests, { after, limit });
      pages.push(page);
      after = progressOf(page, page.rows.length).after;
    } while (after !== undefined && pages.length < GUESTS);
    expect(pages.flatMap(({ rows }) => rows.map(({ row }) => row.vmid))).toEqual(
      Array.from({ length: GUESTS }, (_, at) => 2000 + at),
    );
  },
);
