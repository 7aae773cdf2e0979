import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { readJson } from './body.ts';

/** A socket wouldn't do, because Node.js 26 joins the chunks that arrive together. */
function requestIn(chunkCount: number) {
  const chunks = [...Array(chunkCount - 1).fill(' '), '{"jsonrpc":"2.0","id":1,"method":"ping"}'];
  return Object.assign(Readable.from(chunks.map((chunk) => Buffer.from(chunk))), { headers: {} });
}

test('a body is rejected if it arrives in thousands of tiny chunks', async () => {
  expect(await readJson(requestIn(4096))).toMatchObject({ json: { method: 'ping' } });
  expect(await readJson(requestIn(4097))).toMatchObject({ refusal: { status: 413 } });
});
