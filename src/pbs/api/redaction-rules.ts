/** How secrets are redacted from a backup server's responses, for the endpoints where the general rules aren't enough. */

import { fields, redactionRules } from '../../redact/fields/endpoint-rules.ts';
import { dropped, type FieldRule } from '../../redact/fields/field-rules.ts';

/**
 * Passes a field on without scanning it for secrets. Only for fields that the server restricts to plain names: scanning them
 * would take most of the time for a list of snapshots.
 */
const unscanned: FieldRule = (value) => value;

const numbersOnly: FieldRule = (value) =>
  Array.isArray(value) ? value.map((item) => (typeof item === 'number' ? item : null)) : null;

const BACKUPS = fields(
  ['backup-type', unscanned],
  ['backup-id', unscanned],
  ['owner', unscanned],
  ['files', unscanned],
  ['verification', unscanned],
);

const TASKS = {
  logText: new Set(['status', 'exitstatus']),
  fields: fields(['worker_type', unscanned], ['worker_id', unscanned]),
};

/** Jobs are shown without their comments, so those are dropped unread. */
const JOBS = { logText: new Set(['last-run-state']), fields: fields(['comment', dropped], ['last-run-upid', unscanned]) };

/** The rules by endpoint; `{}` stands for any one segment of the path. */
export const redaction = redactionRules([
  ['/access/permissions', { keysAreData: true }],
  ['/admin/datastore/{}/groups', { fields: BACKUPS }],
  ['/admin/datastore/{}/snapshots', { fields: BACKUPS }],
  ['/status/datastore-usage', { fields: fields(['history', numbersOnly]) }],
  ['/config/remote', { fields: fields(['comment', dropped]) }],
  ['/admin/gc', JOBS],
  ['/admin/verify', JOBS],
  ['/admin/prune', JOBS],
  ['/admin/sync', JOBS],
  ['/tape/backup', JOBS],
  ['/nodes/{}/tasks', TASKS],
  ['/nodes/{}/tasks/{}/status', TASKS],
  ['/nodes/{}/tasks/{}/log', { logText: new Set(['t']) }],
]);
