import { expect, test } from 'vitest';
import { config, guest } from '../../../test/support/health-facts.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { summed } from '../../../test/support/summed.ts';
import { MAX_EXCLUDING_VMS, readExcludedFileSystems } from './read-excluded-file-systems.ts';

test.each([
  ['an excluded disk', 'backup=0', { 'VM.GuestAgent.Audit': 1 }, MAX_EXCLUDING_VMS, 'partial'],
  ["an excluded disk, and agents that the token can't query", 'backup=0', {}, 0, 'partial'],
  ['no excluded disk', 'backup=1', { 'VM.GuestAgent.Audit': 1 }, 0, 'complete'],
])('few of many VMs with %s are asked', async (_, flag, privileges, count, coverage) => {
  const vm = config('qemu', { agent: 1, scsi1: `tank:a,${flag}` });
  const vms = Array.from({ length: 30 }, (_, index) => ({ guest: guest(100 + index), config: vm }));
  const call = stubCall((path, _, query) => {
    if (path === '/access/permissions') return { [String(query['path'] ?? '/')]: privileges };
    return path.endsWith('/get-fsinfo') ? { result: [] } : [];
  });
  const read = await readExcludedFileSystems(call, vms);
  expect([read.data.size, summed(read).coverage]).toEqual([count, coverage]);
});
