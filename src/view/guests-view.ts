/** The list of guests, and the busiest of them on the overview. */

import { formatBytes, thousands } from '../answer/units.ts';
import { rankOf, SEVERITIES } from '../findings/severity.ts';
import { groupBy } from '../util/collections/group-by.ts';
import { type Alarms, createAlarmLookup, isHealthComplete } from './alarms.ts';
import {
  type Answer,
  answerOf,
  emptyMessage,
  number,
  type Question,
  type Replies,
  type Reply,
  type Row,
  rows,
  text,
  texts,
  time,
} from './answers.ts';
import { backupLevel } from './backup-groups.ts';
import { backupStatesQuestion } from './backup-map.ts';
import { muted, mutedLine } from './elements.ts';
import { severityMark } from './findings.ts';
import { age, count, trueFirst } from './format.ts';
import { choiceForm, filterArguments, type GuestChoice, routeWithChoice, selectAndSort } from './guest-choice.ts';
import { drawHeader } from './header.ts';
import {
  bar,
  guestLink,
  links,
  loadingBar,
  part,
  partOrPlaceholder,
  placeholderPart,
  placeholderTitle,
  route,
  type ViewContext,
} from './parts.ts';
import { HEALTH_QUESTIONS, severityOf } from './problems.ts';
import { RESTORE_QUESTION, verdictDetails, verdictWords } from './restore-verdict.ts';
import { type Column, formatted, percent, table, usageBarColumns } from './table.ts';
import { type Child, type Element, h } from './tree.ts';

/** The rest can be found by filtering. */
const MAX_ROWS = 300;
const MAX_BUSIEST = 6;

const MEMORY_NOTE = 'Memory is a share of what is configured; ballooning can leave a VM less.';
const HOST_VIEW_NOTE = "The host's view is what a VM takes on the host, cache included, because it reports no figure of its own.";
const TYPES: Readonly<Record<string, string>> = { qemu: 'VM', lxc: 'CT' };

export function guestFiguresQuestion(filters: Row = {}): Question {
  const usageFields = ['cpu', 'mem', 'mem_from_host', 'memory', 'boot_disk', 'boot_disk_used'];
  const fields = ['vmid', 'type', 'name', 'node', 'status', 'uptime', 'lock', ...usageFields];
  return { tool: 'list_guests', args: { fields, ...filters } };
}

export interface GuestList {
  readonly choice: GuestChoice;
  /** True to show addresses and OS instead of the usage. That means querying the guests, so it is done only on request. */
  readonly hasAddresses: boolean;
}

/**
 * Backups and addresses are questions of their own, so a storage or an agent that hangs doesn't hold up the list. Without a
 * filter, `Matches` is the same question as `Guests`, and is asked only once.
 */
export function guestListQuestions({ choice, hasAddresses }: GuestList): Readonly<Record<string, Question>> {
  const filters = filterArguments(choice);
  return {
    Guests: guestFiguresQuestion(),
    Matches: guestFiguresQuestion(filters),
    Backups: backupStatesQuestion(choice.node),
    ...(hasAddresses && { Addresses: { tool: 'list_guests', args: { fields: ['vmid', 'ip', 'os'], ...filters } } }),
    ...HEALTH_QUESTIONS,
  };
}

export function drawGuestList(context: ViewContext, allReplies: Replies, list: GuestList): readonly Element[] {
  const { Matches: _, ...replies } = allReplies;
  const answer = answerOf(replies['Guests']);
  const header = (title: string): Element => drawHeader(context, replies, title);
  if (answer === undefined)
    return [header(placeholderTitle(replies['Guests'], 'the guests')), placeholderPart(context, 'Guests', replies['Guests'])];
  const guests = rows(answer, 'guests');
  if (guests.length === 0) return [header(`Guests: ${emptyMessage(answer)}.`)];
  const { hasAddresses } = list;
  // A list that is cut begins with the alarms, unless the user has chosen another order.
  const choice = { ...list.choice, sort: list.choice.sort ?? (guests.length > MAX_ROWS ? 'findings' : undefined) };
  const otherColumns = hasAddresses ? (['guests', 'Usage'] as const) : (['addresses', 'Addresses and OS'] as const);
  const nonTemplates = guests.filter((row) => text(row, 'status') !== 'template');
  return [
    header(`${thousands(guests.filter(isRunning).length)} of ${thousands(nonTemplates.length)} guests are running.`),
    choiceForm(hasAddresses ? 'addresses' : 'guests', choice, guests),
    h(
      'div.guest-list',
      links(context, [routeWithChoice(otherColumns[0], list.choice), otherColumns[1]]),
      drawMatches(context, allReplies, { choice, hasAddresses }),
    ),
  ];
}

function drawMatches(context: ViewContext, replies: Replies, { choice, hasAddresses }: GuestList): Child {
  const [matches, health, addresses] = ['Matches', 'Health', 'Addresses'].map((name) => answerOf(replies[name]));
  const findingsPlaceholder = health === undefined && placeholderPart(context, 'Findings', replies['Health']);
  const status = (words?: string): Element => h('p.muted.footnote', { role: 'status' }, words);
  if (matches === undefined) return [status(), placeholderPart(context, 'Guests', replies['Matches'])];
  // Without the findings, an empty list would read as "no guest has any".
  if (choice.findings !== undefined && health === undefined) return [status(), findingsPlaceholder];
  const alarms = createAlarmLookup(health);
  const findings = findingsByGuest(rows(health, 'details'));
  const findingsOnNodes = groupBy(rows(health, 'details'), ({ on }) => on);
  // A guest's state is unknown because of its node, so it has that node's findings too.
  const findingsOf = (guest: Row): readonly Row[] =>
    worstFirst([
      ...(findings.get(String(guest['vmid'])) ?? []),
      ...((guest['status'] === 'unknown' && findingsOnNodes.get(guest['node'])) || []),
    ]);
  const worstRank = (guest: Row): number => {
    const [worst] = findingsOf(guest);
    return worst === undefined ? SEVERITIES.length : rankOf(severityOf(worst));
  };
  const guests = selectAndSort(rows(matches, 'guests'), choice, worstRank);
  // Without a complete health check, any guest may have an alarm.
  const isRated = isHealthComplete(health);
  const isMuted = (guest: Row): boolean => isOff(guest) && isRated && alarms('any', guest['vmid']) === undefined;
  return [
    status(describeMatches(guests)),
    guests.length === 0 &&
      choice.name !== undefined &&
      links(context, [route('find', choice.name), `Search addresses, volumes and settings for ${choice.name}`]),
    replies['Backups'] === undefined && loadingBar('Backups'),
    findingsPlaceholder,
    hasAddresses && addresses === undefined && placeholderPart(context, 'Addresses', replies['Addresses']),
    table(
      [
        ['Guest', (row) => guestLink(context, row), 'guest-name'],
        ['Type', (row) => TYPES[text(row, 'type') ?? '']],
        ['Node', (row) => text(row, 'node')],
        ['State', (row) => [text(row, 'status'), lockLabel(row, alarms)]],
        ['Uptime', (row) => formatted(row, 'uptime_s', age), 'number'],
        [RESTORE_QUESTION, restoreCell(replies['Backups'], alarms), 'own-line.restore'],
        ...(hasAddresses ? addressColumns(addresses) : usageColumns(alarms)),
        ['Findings', (row) => findingsCell(findingsOf(row)), 'wraps'],
      ],
      guests.slice(0, MAX_ROWS),
      MAX_ROWS,
      (guest) => (isMuted(guest) ? 'switched-off' : undefined),
    ),
    !hasAddresses && guests.some((row) => row['type'] === 'qemu' && reportsOwnMemory(row)) && mutedLine(MEMORY_NOTE),
    !hasAddresses && hostViewNote(guests),
  ];
}

/** Counts templates apart from guests, as the title does. */
function describeMatches(matches: readonly Row[]): string {
  if (matches.length === 0) return 'No guest is known to match.';
  if (matches.length > MAX_ROWS)
    return `Showing the first ${MAX_ROWS} of ${thousands(matches.length)}. Filter to find the others.`;
  const templateCount = matches.filter(({ status }) => status === 'template').length;
  const templates = templateCount === 0 ? '' : ` and ${count(templateCount, 'template')}`;
  return `Showing ${count(matches.length - templateCount, 'guest')}${templates}.`;
}

/** These columns show only on wide screens, some only on the widest, or they would squeeze the findings. */
function usageColumns(alarms: Alarms): readonly Column[] {
  return [
    [
      'Boot disk',
      (row) => [h('span.from-widest', diskUsageWords(row)), formatted(row, 'boot_disk_bytes', formatBytes)],
      'number.from-wide',
    ],
    ...loadColumns(alarms).map(([heading, cell, classes]): Column => [heading, cell, `${classes}.from-wide`]),
    ['Memory size', (row) => formatted(row, 'memory_bytes', formatBytes), 'number.from-widest'],
  ];
}

/** Returns what precedes the disk's size, such as `42% of `. Only running containers report their usage. */
function diskUsageWords(guest: Row): Child {
  const size = number(guest, 'boot_disk_bytes');
  return size !== undefined && formatted(guest, 'boot_disk_used_bytes', (used) => `${percent((100 * used) / size)} of `);
}

/** On a large cluster the answer covers only the first guests, and the others show "not read". */
function addressColumns(answer: Answer | undefined): readonly Column[] {
  const byVmid = new Map(rows(answer, 'guests').map((row) => [row['vmid'], row]));
  const createCellDrawer = (values: (row: Row) => readonly string[]) => (guest: Row) => {
    const row = byVmid.get(guest['vmid']);
    if (row === undefined) return answer !== undefined && muted('not read');
    return values(row).map((value) => h('div', value));
  };
  return [
    ['Addresses', createCellDrawer((row) => texts(row, 'ip')), 'own-line.addresses'],
    ['OS', createCellDrawer((row) => [text(row, 'os') ?? '']), 'own-line.os'],
  ];
}

function isRunning(guest: Row): boolean {
  return text(guest, 'status') === 'running';
}

function isOff(guest: Row): boolean {
  return guest['status'] === 'stopped' || guest['status'] === 'template';
}

/**
 * Returns the function that draws a guest's cell. A guest that the answer leaves out, as on a large cluster, shows "Not
 * checked".
 */
function restoreCell(reply: Reply, alarms: Alarms): (guest: Row) => Child {
  const answer = answerOf(reply);
  const byVmid = new Map(rows(answer, 'guests').map((row) => [row['vmid'], row]));
  return (guest) => {
    if (reply === undefined || guest['status'] === 'template') return undefined;
    const row = byVmid.get(guest['vmid']) ?? {};
    const details = verdictDetails(row, time(answer ?? {}, 'as_of') ?? 0);
    return [h('span', { class: backupLevel(alarms, row) }, verdictWords(row)), muted(details)];
  };
}

/**
 * Whether the guest is running and reports its own memory usage. The host's figure for a VM is mostly cache, so it says
 * nothing about how busy the VM is.
 */
function reportsOwnMemory(guest: Row): boolean {
  return isRunning(guest) && guest['mem_from_host'] !== true;
}

function hostViewNote(guests: readonly Row[]): Child {
  return guests.some((guest) => isRunning(guest) && !reportsOwnMemory(guest)) && mutedLine(HOST_VIEW_NOTE);
}

/**
 * Returns a bar and a percentage each for CPU and memory. The memory bar gives way to a note if only the host's figure is
 * known.
 */
function loadColumns(alarms: Alarms): readonly Column[] {
  const level = (row: Row) => alarms('memory', row['vmid']);
  const [, memoryPercentColumn] = usageBarColumns('Memory', 'mem_pct', { on: isRunning, level });
  const memoryBarOrNote = (row: Row): Child => {
    if (reportsOwnMemory(row)) return bar(number(row, 'mem_pct'), level(row));
    return isRunning(row) && muted("host's view");
  };
  return [...usageBarColumns('CPU', 'cpu_pct', { on: isRunning }), ['Memory', memoryBarOrNote, 'bar-cell'], memoryPercentColumn];
}

/** A lock counts as stale if the health check has an alarm about it. */
function lockLabel(guest: Row, alarms: Alarms): Child {
  const lock = text(guest, 'lock');
  const level = alarms('lock', guest['vmid']);
  return lock !== undefined && [', ', h('span', { class: level }, `${level === undefined ? 'lock' : 'stale lock'}: ${lock}`)];
}

function findingsByGuest(findings: readonly Row[]): ReadonlyMap<unknown, readonly Row[]> {
  const perGuest = findings.flatMap((finding) => texts(finding, 'vmids').map((guest) => ({ ...finding, guest })));
  return groupBy(perGuest, ({ guest }) => guest);
}

/** Among equally severe findings, a guest's own come before those that it shares. */
function worstFirst(findings: readonly Row[]): readonly Row[] {
  const isOfOneGuest = (finding: Row): boolean => finding['vmid'] !== undefined;
  return findings.toSorted(
    (a, b) => rankOf(severityOf(a)) - rankOf(severityOf(b)) || trueFirst(isOfOneGuest(a), isOfOneGuest(b)),
  );
}

/** Names a guest's worst alarm and counts its others. Info findings are counted only where there is no alarm. */
function findingsCell(findings: readonly Row[]): Child {
  const countChecks = (group: readonly Row[]): number => new Set(group.map(({ check }) => check)).size;
  const alarms = findings.filter((finding) => severityOf(finding) !== 'info');
  const [worst] = alarms;
  if (worst === undefined) return findings.length > 0 && muted(severityMark('info'), `${countChecks(findings)} info`);
  const otherCount = countChecks(alarms) - 1;
  return [severityMark(severityOf(worst)), text(worst, 'what'), otherCount > 0 && muted(` and ${otherCount} more`)];
}

export function guestsPart(context: ViewContext, reply: Reply, alarms: Alarms): Child {
  return partOrPlaceholder(context, 'Guests', reply, (answer) => {
    const guests = rows(answer, 'guests').filter((row) => text(row, 'status') !== 'template');
    const running = guests.filter(isRunning);
    const unknownCount = guests.filter((row) => text(row, 'status') === 'unknown').length;
    const load = (row: Row): number =>
      Math.max(number(row, 'cpu_pct') ?? 0, reportsOwnMemory(row) ? (number(row, 'mem_pct') ?? 0) : 0);
    const busiest = [...running].sort((a, b) => load(b) - load(a)).slice(0, MAX_BUSIEST);
    const unknownNote = unknownCount === 0 ? '' : `, ${unknownCount} can't be seen`;
    const heading =
      guests.length === 0
        ? emptyMessage(answer)
        : `${thousands(running.length)} of ${thousands(guests.length)} running${unknownNote}`;
    const columns: readonly Column[] = [
      ['Busiest', (row) => guestLink(context, row)],
      ['Node', (row) => text(row, 'node'), 'from-medium'],
      ...loadColumns(alarms),
    ];
    return part(context, 'Guests', heading, [table(columns, busiest), hostViewNote(busiest)]);
  });
}
