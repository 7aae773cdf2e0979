import { expect, test } from 'vitest';
import { config, guest, NOW, task } from '../../../test/support/health-facts.ts';
import { strandedClauses } from './guest-moves-text.ts';

const DISK = 'local:100/vm-100-disk-0.raw';

/** Returns the first words about a guest that last ran on n2, and whose start on n1 then failed for lack of `DISK`. */
function leadFor({ volume = DISK, isListedAsMissing = false, haState = undefined }) {
  const failedStart = task('qmstart', {
    node: 'n1',
    start: NOW - 60,
    state: 'failed',
    status: `volume '${DISK}' does not exist`,
  });
  const tasks = [failedStart, task('qmstart', { node: 'n2', start: NOW - 600, state: 'ok', status: 'OK' })];
  const current = config('qemu', { scsi0: `${volume},size=8G` });
  const [clause] = strandedClauses({
    guest: guest(100, { node: 'n1', status: 'stopped', haState }),
    inventory: { storages: [{ node: 'n1', storage: 'local', shared: false }] },
    details: { tasks, config: current, replication: [] },
    failedTasks: [failedStart],
    startFacts: { lost: isListedAsMissing ? current.disks : [], failure: { start: failedStart.start, why: failedStart.status } },
  });
  return clause?.split(':')[0];
}

test.each([
  ['only an old error says that the disk is missing', {}, 'its last start failed'],
  ['the storage still lacks the disk', { isListedAsMissing: true }, "it can't start"],
  ['HA moved it without a replica', { haState: 'error' }, "it can't start"],
  ['the guest has another disk by now', { volume: 'local:100/vm-100-disk-1.raw' }, undefined],
])('a guest that came without its disk: %s', (_, given, lead) => {
  expect(leadFor(given)).toBe(lead);
});
