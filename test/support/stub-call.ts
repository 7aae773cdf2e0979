import { createSimulatedClock } from 'fake-proxmox/simulated-clock.ts';
import type { Query } from '../../src/api/allow-list.ts';
import { ApiError } from '../../src/api/errors.ts';
import { parseRelease } from '../../src/api/release.ts';
import type { ApiResponse } from '../../src/api/response.ts';
import { createNodeLedger } from '../../src/api/workers/node-ledger.ts';
import { type Call, createCall } from '../../src/pve/api/call.ts';
import { pve } from '../../src/pve/api/product.ts';
import { createScrubber } from '../../src/redact/text/scrub-text.ts';
import type { PagePosition } from '../../src/toolkit/define-tool.ts';
import type { Clock } from '../../src/util/time/clock.ts';

/** Paging position of the first page, for tests that call a tool directly. */
export const FIRST_PAGE: PagePosition = { after: undefined, asked: Math.floor(Date.now() / 1000) };

/** Returns the data for a stubbed read, or an `ApiError` to throw. */
export type StubAnswer = (
  path: string,
  params: Readonly<Record<string, string | number>>,
  query: Query,
) => unknown | Promise<unknown>;

/**
 * Creates a call with stubbed reads, for cases that the demo cluster can't simulate, such as missing packages or unusual rows. If
 * the stub returns an `ApiError`, the read throws it. Returning `undefined` (an unknown path) fails the test.
 */
export function stubCall(answer: StubAnswer, release = '9.3.1', clock: Clock = createSimulatedClock(Date.now())): Call {
  return createCall({
    product: pve,
    name: 'stub',
    help: pve.help,
    address: { urls: [], fingerprints: [] },
    ledger: createNodeLedger({ urls: ['stub'], tls: { fingerprints: [] } }, clock),
    identity: 'tester@pve!t',
    key: 'stub',
    scrubber: createScrubber([]),
    health: { ignore: [], thresholds: {} },
    clock,
    async get(path, params, query, caller): Promise<ApiResponse> {
      caller.sent(path);
      const data = await answer(path, params, query);
      if (data instanceof ApiError) throw data;
      if (data === undefined) throw new Error(`no stubbed answer for ${path}`);
      return { data, total: undefined, changes: undefined, chars: 1, redacted: 0, clockOffset: 0, at: clock.now() };
    },
    last: () => undefined,
    widthOf: () => 1,
    release: async () => parseRelease(release),
    lastRelease: () => undefined,
    isUnverified: () => false,
    cacheSize: () => 0,
    clearCache: () => undefined,
  });
}
