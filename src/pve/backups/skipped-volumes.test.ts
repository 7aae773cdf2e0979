import { expect, test } from 'vitest';
import { askLive } from '../../../test/support/live-cluster.ts';

async function ask(tool: string, patternsOfJobs: readonly string[][], args = {}) {
  const vms = [{ copy: { type: 'lxc' }, config: { mp0: 'local:subvol-100-disk-1,mp=/mnt/data1,backup=1,size=150G' } }];
  const responses = {
    '/cluster/backup': patternsOfJobs.map((paths, id) => ({ id: `job${id}`, all: 1, storage: 'pbs', 'exclude-path': paths })),
    '/cluster/backup/{id}/included_volumes': { children: [{ id: 100, children: [{ id: '100:mp0', included: 1 }] }] },
  };
  return (await askLive({ vms, responses }, tool, { vmid: 100, ...args })).answer;
}

test.each(['/mnt/data1', '/mnt/data1/', '/mnt', '/mnt/*', '/mnt/data1/?*', '/mnt/data1/**', '/*/data[0-9]', 'data?', '**/data1'])(
  '%s skips the volume',
  async (pattern) => {
    expect(await ask('get_guest_config', [[pattern]])).toMatchObject({ disks: [{ backup: false }] });
  },
);

test.each(['/mnt/data', '/data1', '/mnt/data1/cache', '/mnt/data1/*.iso', '/mnt/data1/.*', '/mnt/data[!1]', '([z-a]', ''])(
  '"%s" leaves the volume in',
  async (pattern) => {
    expect(await ask('get_guest_config', [[pattern]])).toMatchObject({ disks: [{ backup: true }] });
  },
);

test('one job that saves the volume is enough', async () => {
  expect(await ask('get_guest_config', [['/mnt'], []])).toMatchObject({ disks: [{ backup: true }] });
});

test('the other tools agree', async () => {
  const jobs = [['/mnt'], ['data1']];
  expect(await ask('get_guest', jobs)).toMatchObject({ disks: [{ backup: false }] });
  expect(await ask('check_backup_coverage', jobs)).toMatchObject({ guests: [{ excluded: ['mp0'] }] });
  expect(await ask('check_health', jobs, { check: ['B13'] })).toMatchObject({ findings: [{ severity: 'info' }] });
});
