/** How the owner says that lost requests have ended. */
import { ownCommand, ownWord } from '../../util/words/own-command.ts';
import { textOf } from '../lenient.ts';
import type { RecordedRequest, RequestFiles } from './request-files.ts';

/** What the `unblock` command calls the request's server. It names no datastore, because another token may have sent the request. */
export function blockedName({ name, detail }: RecordedRequest): string {
  if (name.startsWith('pbs-')) return 'backup-server';
  return textOf(detail['node']) ?? 'unknown-node';
}

export function unblockCommand(name: string): string {
  return ownCommand(`unblock ${ownWord(name)}`);
}

/** @param lost the requests to one server. No command reaches one that is recorded only in this process's memory */
export function clearingStep({ fileOf }: Pick<RequestFiles, 'fileOf'>, lost: readonly RecordedRequest[]): string {
  const written = lost.find(({ name }) => fileOf(name) !== undefined);
  return written === undefined ? 'restart mcp-proxmox' : `run ${unblockCommand(blockedName(written))}`;
}
