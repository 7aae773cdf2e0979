import { expect, test } from 'vitest';
import { config, guest, NOW, task } from '../../../test/support/health-facts.ts';
import { strandedText } from './guest-moves-text.ts';

const DISK = 'local:100/vm-100-disk-0.raw';

/** Returns the first words about a guest that last ran on n2, and whose start on n1 then failed for lack of `DISK`. */
function leadFor({ volume = DISK, isListedAsMissing = false, haState = undefined, isConfigRead = true }) {
  const failedStart = task('qmstart', {
    node: 'n1',
    start: NOW - 60,
    state: 'failed',
    status: `volume '${DISK}' does not exist`,
  });
  const tasks = [failedStart, task('qmstart', { node: 'n2', start: NOW - 600, state: 'ok', status: 'OK' })];
  const current = config('qemu', { scsi0: `${volume},size=8G` });
  const failure = { start: failedStart.start, why: failedStart.status };
  const clause = strandedText({
    guest: guest(100, { node: 'n1', status: 'stopped', haState }),
    inventory: { storages: [{ node: 'n1', storage: 'local', shared: false }] },
    details: { tasks, config: isConfigRead ? current : undefined, replication: [] },
    failedTasks: [failedStart],
    startFacts: isConfigRead ? { missingVolumes: isListedAsMissing ? current.disks : [], failure } : undefined,
  });
  return clause?.split(/[:;]/)[0];
}

test.each([
  ['only an old error says that the disk is missing', {}, 'its last start failed'],
  ['the storage still lacks the disk', { isListedAsMissing: true }, "it can't start"],
  ['HA moved it without a replica', { haState: 'error' }, "it can't start"],
  ["its configuration can't be read", { isConfigRead: false }, 'it came here without its local disks'],
  ['the guest has another disk by now', { volume: 'local:100/vm-100-disk-1.raw' }, undefined],
])('a guest that came without its disk: %s', (_, given, lead) => {
  expect(leadFor(given)).toBe(lead);
});
