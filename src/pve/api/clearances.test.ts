import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { clusterAt } from '../../../test/support/small-server.ts';
import { ApiError } from '../../api/errors.ts';
import type { GateReader } from '../../api/product.ts';
import { createNodeLedger } from '../../api/workers/node-ledger.ts';
import { systemClock } from '../../util/time/clock.ts';
import { createHangGate } from './hang-gate.ts';

const denied: GateReader = () => Promise.reject(new ApiError('forbidden', 'Not permitted.'));

test("after a loss, the node's next risky request waits until the check for an outage has ended", async () => {
  let endOutageCheck = (): void => undefined;
  const outageCheck = new Promise<void>((resolve) => {
    endOutageCheck = resolve;
  });
  const check = createHangGate({
    ledger: createNodeLedger({ ...clusterAt(['https://pve1.invalid:8006']), stateFolder: undefined }, systemClock),
    now: systemClock.now,
    readInBackground: (request) => outageCheck.then(() => denied(request)),
  });
  const checkLvm = (node: string) => check({ path: '/nodes/{node}/disks/lvm', params: { node } }, denied, async () => undefined);
  void (await checkLvm('pve1'))?.afterLoss?.();

  const cleared: (string | undefined)[] = [];
  const checks = ['pve1', 'pve2'].map(async (node) => cleared.push((await checkLvm(node))?.node));
  await setImmediate();
  expect(cleared).toEqual(['pve2']);
  endOutageCheck();
  await Promise.all(checks);
  expect(cleared).toEqual(['pve2', 'pve1']);
});
