/** What get_guest makes of a dossier: what is wrong with the guest, what it stands on, and what happened to it. */

import { inTime } from '../../api/in-time.ts';
import { NOT_ASKED, type Reading, withGaps } from '../../api/reading.ts';
import type { Judged } from '../../findings/check.ts';
import type { Digest } from '../../logs/digest.ts';
import type { Call } from '../../pve/api/call.ts';
import { isManaged } from '../../pve/inventory/guest-state.ts';
import { type Guest, type Inventory, isOnline } from '../../pve/inventory/read-inventory.ts';
import { readLastDayDigests } from '../../pve/logs/read-digest.ts';
import type { Companion } from '../../pve/metrics/companions.ts';
import type { Explained } from '../../pve/metrics/explain.ts';
import { ceilingsOf } from '../../pve/metrics/guest-limits.ts';
import { readGuestHistory } from '../../pve/metrics/read-recent-history.ts';
import { factsInInventory, judgeNeeds } from '../../pve/needs/judge-needs.ts';
import { type NeedState, needsOfGuest } from '../../pve/needs/needs.ts';
import { readNeeds } from '../../pve/needs/read-needs.ts';
import type { GuestJournal } from '../../pve/related-lines/guest-journal.ts';
import { readGuestLines } from '../../pve/related-lines/read-guest-lines.ts';
import { isTroubled, readEvidence } from '../../pve/tasks/read-causes.ts';
import { openTasks, RECENT, recentTasks, taskToQuote, withoutRefusedRequests } from '../../pve/tasks/read-guest-tasks.ts';
import type { Task } from '../../pve/tasks/read-tasks.ts';
import { type StartLoop, startLoopIn } from '../../pve/tasks/repeats.ts';
import { DAY } from '../../time/durations.ts';
import { startsByItself } from '../health/checks/guest-intent.ts';
import { readStartFacts } from '../placement/read-start-facts.ts';
import { describeStartObstacles, type StartObstacle, startObstacles } from '../placement/start-obstacles.ts';
import { type LastChange, wentDownUnasked, wentDownWithNode, withStopTime } from './guest-last-change.ts';
import { strainsOf } from './guest-strain.ts';
import { troubleTimesOf } from './guest-trouble-times.ts';
import { changedBeforeTrouble, isUnwell } from './guest-unwell.ts';
import { readBeforeTask } from './read-before-task.ts';
import { type Dossier, type DossierSection, tasksHere } from './read-guest-details.ts';
import { readGuestFindings } from './read-guest-findings.ts';
import { type Inherited, readInherited } from './read-guest-inherited.ts';
import { readLastChange } from './read-guest-last-change.ts';
import { type RiskyMove, readRiskyMove } from './read-guest-move.ts';
import { readBusyNeighbours, readTasksBeside } from './read-guest-neighbours.ts';
import { idFreedAt } from './read-guest-tasks-elsewhere.ts';
import { isSerious, type LoggedTrouble, NOTHING_LOGGED, readLoggedTrouble } from './read-logged-trouble.ts';
import { type FailedTask, metLock } from './read-rival.ts';

/** Maximum number of logs that are read to explain its tasks. */
const MAX_LOGS = 2;

export interface GuestQuestion {
  readonly guest: Guest;
  readonly inventory: Inventory;
  readonly dossier: Dossier;
  /** Undefined for the default answer. */
  readonly sections: readonly string[] | undefined;
  /** True for the default answer about one of several guests. */
  readonly isBrief: boolean;
}

/** What is wrong with the guest itself. */
interface OwnTrouble {
  /** Its recent tasks that are running, or had problems and haven't succeeded since. */
  readonly open: readonly Task[];
  /** What the logs of its tasks add to their status, by UPID. */
  readonly causes: ReadonlyMap<string, string>;
  readonly excerpt: { readonly of: Task; readonly text: string } | undefined;
  readonly logged: readonly LoggedTrouble[];
  /** In seconds. */
  readonly backupDowntime: number | undefined;
  readonly findings: readonly Judged[];
  /** Why it can't start, or may not. */
  readonly starting: string | undefined;
  readonly obstacles: readonly StartObstacle[];
  readonly strains: readonly string[];
  readonly inherited: Inherited | undefined;
  readonly isInTrouble: boolean;
}

export interface GuestReview extends GuestQuestion, OwnTrouble {
  readonly needs: readonly NeedState[];
  /** The running tasks of its node that can hold it up. */
  readonly beside: readonly Task[];
  /** The task that was at work when its newest failed task met a lock. */
  readonly rival: { readonly task: Task; readonly failed: FailedTask } | undefined;
  readonly lastChange: LastChange | undefined;
  readonly loop: StartLoop | undefined;
  readonly history: readonly Explained[];
  /** These two are only looked for if it is unwell. */
  readonly neighbours: readonly Companion[];
  readonly riskyMove: RiskyMove | undefined;
  /** Undefined if the journal wasn't read. */
  readonly journal: GuestJournal | undefined;
}

export function wants({ sections }: Pick<GuestQuestion, 'sections'>, section: DossierSection): boolean {
  return sections?.includes(section) ?? true;
}

/**
 * A guest can look sound while its pool or its bridge is broken, so the default answer always looks below it and back in time. Of
 * several guests, only those in trouble get that, and none its metrics.
 */
export async function readGuestReview(call: Call, question: GuestQuestion): Promise<Reading<GuestReview>> {
  const { guest, inventory, dossier, sections, isBrief } = question;
  const isDefault = sections === undefined && !guest.template;
  const isLongUp = guest.status === 'running' && (guest.uptime ?? 0) >= RECENT;
  // These come first, because a read below the guest that hangs takes one of the few places for requests to its node.
  const [own, change] = await Promise.all([
    readOwnTrouble(call, question),
    isDefault && !(isBrief && isLongUp) ? readLastChange(call, guest, inventory, dossier.tasks) : NOT_ASKED,
  ]);
  const isSound = !own.data.isInTrouble && !wentDownUnasked(change.data);
  const looksAround = isDefault && !(isBrief && isSound);
  const withoutServices = isSound && !restsOnServices(guest, dossier, inventory.readAt);
  const needed = { ...needsOfGuest(guest, dossier.config), withoutServices };
  const present = {
    ceilings: dossier.config && ceilingsOf(dossier.config, guest.maxCpu),
    isUnwell: isUnwell({ guest, strains: own.data.strains, history: [] }),
  };
  const [needs, history, digests] = await Promise.all([
    looksAround
      ? inTime(readNeeds(call, inventory, needed), { what: `The state of ${guest.node}'s pools and services` })
      : NOT_ASKED,
    isDefault && !isBrief ? inTime(readGuestHistory(call, inventory, guest, present), { what: 'Its history' }) : NOT_ASKED,
    looksAround && isOnline(inventory.nodes, guest.node)
      ? inTime(readLastDayDigests(call, [guest.node]), { what: `The journal of ${guest.node}` })
      : NOT_ASKED,
  ]);
  const digest = digests.data?.[0];
  const atAGlance = isDefault ? judgeNeeds(needed, factsInInventory(inventory, call.session.health.thresholds)) : [];
  const states = needs.data ?? atAGlance;
  const beside = looksAround ? await readTasksBeside(call, guest, dossier, states) : withGaps([]);
  const rival = isBrief ? NOT_ASKED : await readRivalOf(call, inventory, own.data.open);
  const since = idFreedAt(dossier.tasks ?? []);
  const loggedStarts = digest?.containerStarts.get(guest.vmid)?.filter((time) => time > since) ?? [];
  const review = {
    ...question,
    ...own.data,
    needs: states,
    beside: beside.data,
    rival: rival.data,
    loop: startLoopIn(dossier.tasks ?? [], loggedStarts, inventory.readAt, guest),
    lastChange: withStopTime(change.data, digest?.guestStops.get(guest.vmid)),
    history: (history.data ?? []).filter(({ observation }) => observation.from > since),
  };
  const suspectsChange = changedBeforeTrouble(review, inventory.readAt);
  const [journal, neighbours, move] = await Promise.all([
    digest === undefined ? NOT_ASKED : readJournalOf(call, digest, review, since),
    isUnwell(review)
      ? inTime(readBusyNeighbours(call, inventory, guest, review.history), { what: "Its neighbours' history" })
      : NOT_ASKED,
    suspectsChange
      ? inTime(readRiskyMove(call, question, change.data), { what: "The type of the nodes' processors" })
      : NOT_ASKED,
  ]);
  return withGaps(
    { ...review, journal: journal.data, neighbours: neighbours.data ?? [], riskyMove: move.data },
    ...[own, needs, beside, rival, change, history, digests, journal, neighbours, move],
  );
}

/**
 * Whether a service that is down could harm a guest that seems sound: the time service a container, HA's its guests, and the
 * scheduler one that is replicated or wasn't backed up last night. The inventory shows the loss of the others.
 */
function restsOnServices({ type, status, haState }: Guest, { backups, replication = [] }: Dossier, now: number): boolean {
  const isBackedUp = now - (backups?.best?.time ?? 0) < DAY;
  return type === 'lxc' || status !== 'running' || isManaged(haState) || replication.length > 0 || !isBackedUp;
}

async function readRivalOf(call: Call, inventory: Inventory, open: readonly Task[]): Promise<Reading<GuestReview['rival']>> {
  const newest = open.find(({ state }) => state === 'failed');
  if (newest?.start === undefined || !metLock(newest.status)) return NOT_ASKED;
  const failed = { ...newest, start: newest.start };
  const { data, ...gaps } = await readBeforeTask(call, inventory, failed);
  return withGaps(data.rival && { task: data.rival, failed }, gaps);
}

async function readJournalOf(
  call: Call,
  digest: Digest,
  review: Omit<GuestReview, 'journal' | 'neighbours' | 'riskyMove'>,
  since: number,
): Promise<Reading<GuestJournal>> {
  const { guest, dossier, lastChange } = review;
  const past = {
    guest,
    since,
    tasks: tasksHere(guest, dossier),
    troubles: troubleTimesOf(review, call.now() / 1000),
    isUnasked: wentDownUnasked(lastChange),
    isDueAtBoot: wentDownWithNode(lastChange) && startsByItself(dossier.config, guest),
  };
  return readGuestLines(call, digest, { ...review, ...dossier }, past);
}

/** Whether the answer has found anything wrong with the guest, now or lately. */
export function isAmiss({ guest, isInTrouble, journal, history, lastChange }: GuestReview): boolean {
  if (guest.status === 'running' && wentDownUnasked(lastChange)) return true;
  return (
    isInTrouble || (journal?.own[0] ?? journal?.below[0]) !== undefined || history.some(({ observation }) => observation.isSevere)
  );
}

async function readOwnTrouble(call: Call, question: GuestQuestion): Promise<Reading<OwnTrouble>> {
  const { guest, inventory, dossier, sections, isBrief } = question;
  const { config } = dossier;
  const tasks = recentTasks(dossier.tasks ?? [], call.now() / 1000);
  const open = openTasks(tasks);
  const quote = isBrief ? undefined : taskToQuote(withoutRefusedRequests(guest, tasks));
  const mayStart = sections === undefined && config !== undefined && guest.status === 'stopped';
  const [start, evidence, logged, inherited] = await Promise.all([
    mayStart ? readStartFacts(call, guest, inventory, config, tasksHere(guest, dossier)) : NOT_ASKED,
    readEvidence(call, inventory.guests, { explain: open.filter(isTroubled), max: MAX_LOGS, quote }),
    wants(question, 'backups') || wants(question, 'tasks')
      ? readLoggedTrouble(call, guest, inventory, dossier)
      : withGaps(NOTHING_LOGGED),
    readInherited(call, guest, dossier, (section) => wants(question, section) && (!isBrief || section !== 'agent')),
  ]);
  const { causes, excerpt } = evidence.data;
  const known = { guest, inventory, dossier, start: start.data, network: inherited.data.network, causes };
  const findings = sections === undefined ? await readGuestFindings(call, known) : withGaps([]);
  const starting = start.data && describeStartObstacles(start.data, call.now());
  const strains = strainsOf(guest, dossier, call.session.health.thresholds);
  const signs = [...findings.data, ...strains, ...open.filter(isTroubled), ...logged.data.troubles.filter(isSerious)];
  return withGaps(
    {
      open,
      causes,
      excerpt: quote && excerpt !== undefined ? { of: quote, text: excerpt } : undefined,
      logged: logged.data.troubles,
      backupDowntime: logged.data.backupDowntime,
      findings: findings.data,
      starting,
      obstacles: start.data === undefined ? [] : startObstacles(start.data),
      strains,
      inherited: inherited.data,
      isInTrouble: starting !== undefined || signs.length > 0,
    },
    start,
    evidence,
    logged,
    inherited,
    findings,
  );
}
