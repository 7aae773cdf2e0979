import { createLocalCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { expect, test } from 'vitest';

import questions from './questions.json' with { type: 'json' };

/**
 * An API query that verifies an expected answer. `get` is the path, `where` filters the rows, and `gives` is the expected rows or
 * row count.
 */
interface Proof {
  /** `{upid}` is replaced with the `upid` field of the previously matched row. */
  readonly get: string;
  readonly where?: object;
  readonly gives: number | readonly object[];
}

const cluster = await createLocalCluster({ frozenClock: true });

async function rowsAt(path: string): Promise<readonly object[]> {
  const { id, secret } = cluster.token('logs');
  const answer = await cluster.get(`/api2/json${path}`, `PVEAPIToken=${id}=${secret}`);
  if (answer?.status !== 200) throw new Error(`${path}: ${answer?.status} ${answer?.body}`);
  const { data } = JSON.parse(answer.body);
  return Array.isArray(data) ? data : [data];
}

/** Whether a row matches all the given fields. Extra fields are ignored. */
function has(row: unknown, fields: unknown): boolean {
  if (typeof fields !== 'object' || fields === null) return row === fields;
  if (typeof row !== 'object' || row === null) return false;
  return Object.entries(fields).every(([key, value]) => has(Reflect.get(row, key), value));
}

test.each<{ question: string; proof: readonly Proof[] }>(questions)('$question', async ({ proof }) => {
  let previous: object = {};
  for (const { get, where = {}, gives } of proof) {
    const path = get.replace(/\{(\w+)\}/g, (_, key) => Reflect.get(previous, key));
    const rows = (await rowsAt(path)).filter((row) => has(row, where));
    const expected = typeof gives === 'number' ? Array<object>(gives).fill({}) : gives;
    expect(rows, path).toHaveLength(expected.length);
    for (const fields of expected)
      expect(
        rows.some((row) => has(row, fields)),
        `${path}: ${JSON.stringify(fields)}`,
      ).toBe(true);
    previous = rows[0] ?? {};
  }
});
