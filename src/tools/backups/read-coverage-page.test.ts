import { expect, test } from 'vitest';
import { askLive, now } from '../../../test/support/live-cluster.ts';

test("a job's run that failed before it came to any guest is among its guests' issues", async () => {
  const status = "could not activate storage 'usb'";
  const starttime = now() - 600;
  const upid = `UPID:n1:00000001:00000001:${starttime.toString(16).toUpperCase()}:vzdump::root@pam:`;
  const responses = {
    '/cluster/backup': [{ id: 'often', vmid: '100', schedule: '*:*', storage: 'usb' }],
    '/nodes/{node}/tasks': [{ upid, node: 'n1', starttime, endtime: starttime + 1, status }],
    '/nodes/{node}/tasks/{upid}/log': [{ n: 1, t: `TASK ERROR: ${status}` }],
  };
  const { answer } = await askLive({ vms: [{}], responses }, 'check_backup_coverage');
  expect(answer['guests']).toMatchObject([{ issues: expect.arrayContaining([expect.stringContaining(status)]) }]);
});
