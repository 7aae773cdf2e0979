/** The recorded cluster "office" together with the recorded backup server behind its storage `pbs`. */
import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { TransportError } from '../../src/api/transport-error.ts';
import { runTool } from '../../src/toolkit/run-tool.ts';
import { toolNamed } from '../support/tool-named.ts';
import { openOffice } from './office.ts';
import { openRecordedServer, PBS_AT, PBS_TOKENS, type PbsToken, type RecordedServerOptions } from './pbs/replay.ts';

type Row = Record<string, unknown>;

async function ask(token: PbsToken, tool: string, args: Row = {}, options: RecordedServerOptions = {}) {
  const office = await openOffice('audit');
  const server = openRecordedServer(token, options);
  const how = { form: 'structured', maxChars: 100_000 } as const;
  const { structured = {} } = await runTool(toolNamed(tool), args, [office.session, server.session], how);
  // A storage's history is a file on the node, so reading it doesn't reach the backup server.
  const throughCluster = office.server.requests.filter(
    ({ path }) => path.includes('/storage/pbs/') && !path.endsWith('/rrddata'),
  ).length;
  await office.close();
  const rows = (table: string): readonly Row[] =>
    z.array(z.record(z.string(), z.unknown())).parse([structured[table] ?? []].flat());
  return { structured, rows, guest: (vmid: number) => rows('guests').find((row) => row['vmid'] === vmid), throughCluster };
}

/** Changes the rows of one guest in the lists of main/office. */
const changing = (id: string, list: string, edit: (row: Row) => Row): RecordedServerOptions => ({
  change: (path, reply) =>
    path === `/admin/datastore/main/${list}` && reply.data !== undefined
      ? { data: reply.data.map((row: Row) => (row['backup-id'] === id ? edit(row) : row)) }
      : reply,
});
const verification = {
  state: 'failed',
  upid: 'UPID:pbs1:00000001:00000001:00000001:6B2E0000:verificationjob:main\\x3averify:root@pam:',
};
const damaged = changing('550', 'snapshots', (row) =>
  Number(row['backup-time']) > PBS_AT - 86_400 ? { ...row, verification } : row,
);

describe.each(Object.keys(PBS_TOKENS) as PbsToken[])('with the token %s', (token) => {
  const lists = ['admin', 'auditplus', 'audit', 'masked', 'dsaudit', 'nsaudit'].includes(token);
  const seesJobs = token === 'admin' || token === 'auditplus';

  it('the guests keep their states, and what is hidden is unseen', async () => {
    const { guest, throughCluster } = await ask(token, 'check_backup_coverage');
    expect(throughCluster === 0).toBe(lists);
    expect(guest(520)).toMatchObject({ state: 'covered', backups: 14, copy_verified: lists ? 'no' : 'unseen' });
    expect(guest(520)).toMatchObject({ second_copy: 'yes', second_copy_on: 'nas-backup' });
    expect(guest(561)).toMatchObject({ state: 'covered', second_copy: seesJobs ? 'no' : 'unseen' });
  });
});

it("only the storage's own namespace counts: of the groups named vm/100, only that of office is left over", async () => {
  const { rows } = await ask('auditplus', 'check_backup_coverage');
  expect(rows('orphans').filter((row) => row['vmid'] === 100)).toMatchObject([{ storage: 'pbs', backups: 9 }]);
});

it('a backup that Proxmox VE calls good and that failed verification shows in coverage, get_guest and health', async () => {
  const { guest } = await ask('auditplus', 'check_backup_coverage', { vmid: 550 }, damaged);
  expect(guest(550)).toMatchObject({
    backup_storage: 'nas-backup',
    second_copy_on: 'pbs',
    second_copy_time: '2026-12-24T04:00:02Z',
  });
  const { rows } = await ask('auditplus', 'get_guest', { vmid: 550, sections: ['backups'] }, damaged);
  expect(rows('backup_safety')).toMatchObject([{ second_copy: 'yes', second_copy_time: '2026-12-24T04:00:02Z' }]);
  const health = await ask('auditplus', 'check_health', { check: 'PBS-J01' }, damaged);
  expect(health.rows('findings')).toMatchObject([{ id: 'PBS-J01', severity: 'critical' }]);
});

it("health names the containers that the sync job's filter misses, and the VMs that it hasn't copied", async () => {
  const missed = await ask('auditplus', 'check_health', { check: 'PBS-J02' });
  expect(missed.rows('findings')).toMatchObject([
    { on: ['sync job copy-office'], evidence: expect.stringMatching(/: 520, 521, 551, 553;/) },
  ]);
  const behind = await ask('auditplus', 'check_health', { check: 'PBS-J03' });
  expect(behind.rows('findings')).toMatchObject([
    { on: ['sync job copy-office'], evidence: expect.stringMatching(/: 550, 570$/) },
  ]);
});

it('a server that only shares the certificate is not taken for the storage', async () => {
  const synced: RecordedServerOptions = {
    change: (path, reply) =>
      path.endsWith('/groups') ? { data: reply.data.map((row: Row) => ({ ...row, owner: 'root@pam' })) } : reply,
  };
  expect((await ask('auditplus', 'check_backup_coverage', { vmid: 520 }, synced)).guest(520)).toMatchObject({
    copy_verified: 'unseen',
  });
});

it('a server that is off costs only its own part, and is named', async () => {
  const off = (): never => {
    throw new TransportError('connect', 'Connection refused.');
  };
  const { guest, rows } = await ask('auditplus', 'check_backup_coverage', {}, { change: off });
  expect(guest(520)).toMatchObject({ state: 'covered', backups: 14, copy_verified: 'unseen' });
  expect(guest(561)).toMatchObject({ second_copy: 'unseen' });
  expect(JSON.stringify(rows('problems'))).toContain('pbs');
});

it('a dead datastore costs only the copies on it', async () => {
  const dead: RecordedServerOptions = {
    change: (path, reply) =>
      path.startsWith('/admin/datastore/second/') ? { status: 400, error: 'unable to open chunk store' } : reply,
  };
  const { guest, rows, throughCluster } = await ask('auditplus', 'check_backup_coverage', {}, dead);
  expect([throughCluster, rows('problems').length]).toEqual([0, 1]);
  expect(guest(550)).toMatchObject({ state: 'covered', copy_verified: 'no' });
});
