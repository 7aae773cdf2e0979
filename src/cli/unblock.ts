/**
 * `mcp-proxmox unblock`. A request is lost if we gave up waiting for it. It may still occupy one of the server's few
 * workers, so further requests that could hang are blocked. This command deletes the records of lost requests, which lifts
 * the block.
 *
 * It works on the state folder alone, so it needs no token, and running servers see the result at once.
 */
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { isoTime } from '../answer/units.ts';
import { commaList, rawOf, textOf } from '../api/lenient.ts';
import { isBounded, isLost } from '../api/workers/node-ledger.ts';
import { type RecordedRequest, readRequestFile } from '../api/workers/request-files.ts';
import { blockedName, unblockCommand } from '../api/workers/unblocking.ts';
import { ownStateFolder } from '../config/state-folder.ts';
import { groupBy } from '../util/collections/group-by.ts';
import { type Clock, systemClock } from '../util/time/clock.ts';
import { show } from './accept/dialog.ts';
import { EXIT, type ExitCode } from './exit-codes.ts';
import { UnusableFile } from './replace-file.ts';

const RISK =
  "Risk: if a request still hangs, the next ones can take the server's last worker. Nobody can then log in on that node, and a backup server's backups stop. If in doubt about a node, run systemctl reload pvedaemon there before the next call, which starts new workers.";

export function runUnblock(name: string | undefined): ExitCode {
  const { code, lines } = unblock(ownStateFolder(), name, systemClock);
  show(lines);
  return code;
}

/** Forgets the lost requests to the server of that name. Without a name that fits, it only lists them. */
export function unblock(folder: string, name: string | undefined, clock: Clock): { code: ExitCode; lines: readonly string[] } {
  const lostRequests = withFolderErrors(folder, () => readLostRequests(folder, clock));
  if (lostRequests.length === 0) {
    const hint =
      'If mcp-proxmox runs as another user or as a service, set STATE_DIRECTORY to its state folder, such as /var/lib/mcp-proxmox.';
    return { code: EXIT.ok, lines: [`Nothing is blocked: ${folder} records no lost request.`, hint] };
  }
  const requestsByServer = groupBy(lostRequests, (request) => uniqueServerName(request, lostRequests));
  const serverLines = [...requestsByServer].flatMap(([serverName, requests]) => [
    unblockCommand(serverName),
    ...requests.map(describeRequest),
  ]);
  const choices = ['Once nothing hangs on a server, run its command:', ...serverLines, RISK];
  if (name === undefined) return { code: EXIT.ok, lines: choices };

  const chosenRequests = lostRequests.filter(
    (request) => name === uniqueServerName(request, lostRequests) || name === nameWithUrlHash(request),
  );
  if (chosenRequests.length === 0) {
    const isAmbiguous = lostRequests.some((request) => blockedName(request) === name);
    const why = isAmbiguous ? 'is blocked at several addresses' : 'has no lost request';
    return { code: EXIT.usage, lines: [`Nothing was unblocked: ${name} ${why}.`, ...choices] };
  }
  for (const request of chosenRequests) withFolderErrors(folder, () => rmSync(join(folder, request.name), { force: true }));
  return {
    code: EXIT.ok,
    lines: [`Unblocked ${name}. These requests no longer count as lost:`, ...chosenRequests.map(describeRequest), RISK],
  };
}

/** Returns the lost requests, oldest first, except those that the node itself times out. */
function readLostRequests(folder: string, clock: Clock): readonly RecordedRequest[] {
  const names = existsSync(folder) ? readdirSync(folder) : [];
  const requests = names.flatMap((name) => readRequestFile(folder, name, clock) ?? []);
  return requests.filter((request) => isLost(request) && !isBounded(request)).sort((a, b) => a.sentAt - b.sentAt);
}

/** Runs an action on the state folder, and turns any failure into an error for the user. */
function withFolderErrors<T>(folder: string, action: () => T): T {
  try {
    return action();
  } catch (thrown) {
    throw new UnusableFile(folder, `can't be used (${textOf(rawOf(thrown)['code'])}). Run the command as the folder's owner.`);
  }
}

/**
 * Returns the name of the request's server, with a hash if the name is ambiguous: `pve1@3fa2c1`. Nodes of different clusters
 * can have the same name, and only one of them may have recovered.
 */
function uniqueServerName(request: RecordedRequest, allRequests: readonly RecordedRequest[]): string {
  const namesakes = allRequests.filter((other) => blockedName(other) === blockedName(request));
  return new Set(namesakes.map(nameWithUrlHash)).size > 1 ? nameWithUrlHash(request) : blockedName(request);
}

function nameWithUrlHash(request: RecordedRequest): string {
  return `${blockedName(request)}@${request.urls[0]?.slice(0, 6) ?? 'unknown'}`;
}

function describeRequest({ detail, sentAt }: RecordedRequest): string {
  if (sentAt === 0) return '  a request whose record is damaged';
  const what = textOf(detail['key']) ?? `datastore ${commaList(detail['stores']).join(', ')}`;
  return `  ${what}, sent at ${isoTime(sentAt / 1000)}`;
}
