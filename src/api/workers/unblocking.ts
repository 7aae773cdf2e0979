/**
 * Words the advice for lifting a block. After a request is lost, further ones to that server are held back (see
 * limiter.ts). The administrator runs the `unblock` command to say that nothing hangs any more.
 */
import { ownWord, stateCommand } from '../../util/words/own-command.ts';
import { textOf } from '../lenient.ts';
import type { RecordedRequest, RequestFiles } from './request-files.ts';

/** Returns the server's name as `unblock` takes it. No datastore is named, because another token may have sent the request. */
export function blockedName({ name, detail }: RecordedRequest): string {
  if (name.startsWith('pbs-')) return 'backup-server';
  return textOf(detail['node']) ?? 'unknown-node';
}

export function unblockCommand(name: string): string {
  return stateCommand(`unblock ${ownWord(name)}`);
}

/**
 * Returns what to do to lift the block. The command works on files, so requests that have none need a restart.
 *
 * @param lost the lost requests to one server
 */
export function clearingStep({ fileOf }: Pick<RequestFiles, 'fileOf'>, lost: readonly RecordedRequest[]): string {
  const written = lost.find(({ name }) => fileOf(name) !== undefined);
  return written === undefined ? 'restart mcp-proxmox' : `run ${unblockCommand(blockedName(written))}`;
}
