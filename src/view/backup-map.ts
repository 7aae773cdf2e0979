import { thousands } from '../answer/units.ts';
import { type Freshness, freshnessHeading, freshnessOf } from '../tools/backups/freshness.ts';
import { groupBy } from '../util/collections/group-by.ts';
import { type Alarms, type Level, withLevel, worstOf } from './alarms.ts';
import { type Answer, answerOf, emptyMessage, number, type Question, type Reply, type Row, rows, text } from './answers.ts';
import { byName } from './format.ts';
import { part, partOf, route, type ViewContext } from './parts.ts';
import { type Child, type Element, h } from './tree.ts';

/**
 * Maximum number of guests to draw as individual cells labelled with their names. Above this limit, each node is drawn as a block
 * of squares.
 */
const MAX_LABELLED_GUESTS = 60;
const SQUARES_PER_ROW = 13;
const SQUARE_PITCH_PX = 5;

/** The backup states of a guest, from best to worst. */
export const KINDS = [
  { kind: 'f', words: 'fresh' },
  { kind: 'p', words: 'fresh, with volumes left out' },
  { kind: 'db', words: 'fresh, but in doubt' },
  { kind: 'fj', words: 'in no job, with a fresh backup' },
  { kind: 'u', words: "can't be seen" },
  { kind: 'nj', words: 'in no job, no fresh backup seen' },
  { kind: 's', words: 'overdue' },
  { kind: 'x', words: 'none found' },
] as const;
export type BackupKind = (typeof KINDS)[number]['kind'];

const BY_FRESHNESS: Readonly<Record<Freshness, BackupKind>> = {
  fresh: 'f',
  incomplete: 'p',
  doubtful: 'db',
  'fresh-without-job': 'fj',
  unseen: 'u',
  'no-job': 'nj',
  old: 's',
  none: 'x',
};

export function backupKind(row: Row): BackupKind {
  return BY_FRESHNESS[freshnessOf(row)];
}

/** Whether a guest's backups were looked for in vain, as opposed to not seen. */
export function hasNoBackup(row: Row): boolean {
  return backupKind(row) === 'x' || text(row, 'today') === 'none';
}

/** The overview and the list of guests ask alike, so that one answer serves both. */
export function backupStates(node?: string): Question {
  const fields = ['vmid', 'name', 'node', 'state', 'today', 'last_backup', 'excluded', 'source'];
  return { tool: 'check_backup_coverage', args: { fields, node } };
}

export function isByLogs(row: Row): boolean {
  return text(row, 'source') === 'task-logs';
}

export function backupHeading(answer: Answer): string {
  const guests = rows(answer, 'guests');
  if (guests.length === 0) return `Guests: ${emptyMessage(answer)}.`;
  // On a large cluster the answer may cover only some guests, because some backup servers must be queried one guest at a time.
  return freshnessHeading(guests, answer['cursor'] === undefined ? 'guest' : 'checked guest');
}

/** @param guestList the reply that lists every guest. Guests whose backups weren't queried are drawn as "can't be seen". */
export function backupsPart(context: ViewContext, reply: Reply, guestList: Reply, alarms: Alarms): Child {
  return partOf(context, 'Backups', reply, (answer) => {
    const checkedGuests = rows(answer, 'guests');
    const checkedVmids = new Set(checkedGuests.map((row) => row['vmid']));
    const otherGuests =
      answer['cursor'] === undefined ? [] : rows(answerOf(guestList), 'guests').filter((row) => !checkedVmids.has(row['vmid']));
    const guests = [...checkedGuests, ...otherGuests];
    return part(context, 'Backups', backupHeading(answer), guests.length > 0 && backupMap(context, guests, alarms));
  });
}

/** The colour of a guest's marks. If there is no job at all, the finding is the cluster's. */
export function backupLevel(alarms: Alarms, guest: Row): Level {
  const mayLackBackup = ['s', 'x', 'u', 'nj'].includes(backupKind(guest));
  return worstOf([alarms('backup', guest['vmid']), mayLackBackup ? alarms('backup', 'cluster') : undefined]);
}

export function isMany(guests: readonly Row[]): boolean {
  return guests.length > MAX_LABELLED_GUESTS;
}

export function backupMap(context: ViewContext, guests: readonly Row[], alarms: Alarms): readonly Element[] {
  const many = isMany(guests);
  const byVmid = [...guests].sort((a, b) => (number(a, 'vmid') ?? 0) - (number(b, 'vmid') ?? 0));
  const sorted = [...groupBy(byVmid, (row) => text(row, 'node') ?? '?')].sort(([a], [b]) => byName(a, b));
  const key = KINDS.flatMap(({ kind, words }) => {
    const those = guests.filter((row) => backupKind(row) === kind);
    const level = worstOf(those.map((row) => backupLevel(alarms, row)));
    return those.length === 0 ? [] : [h('span', h(withLevel(`i.c.${kind}`, level)), `${thousands(those.length)} ${words}`)];
  });
  return [
    h(many ? 'p.key.sm' : 'p.key', key),
    many
      ? h(
          'div.bks',
          sorted.map(([node, rows]) => nodeBlock(context, node, rows, alarms)),
        )
      : h(
          'div',
          { 'data-map': true },
          sorted.map(([node, rows]) =>
            h(
              'div.nd',
              h('b', node),
              h(
                'p',
                rows.map((row) => guestCell(context, row, backupLevel(alarms, row))),
              ),
            ),
          ),
        ),
  ];
}

function guestCell(context: ViewContext, row: Row, level: Level): Child {
  const kind = backupKind(row);
  const vmid = number(row, 'vmid') ?? 0;
  const name = text(row, 'name') ?? 'name unknown';
  const words = KINDS.find((each) => each.kind === kind)?.words;
  const tag = withLevel(`${context.live ? 'a' : 'span'}.c.${kind}`, level);
  const asLink = context.live && { href: `#guest/${vmid}`, 'aria-label': `${vmid} ${name}: ${words}` };
  return h(tag, { title: `${name}: ${words}`, ...asLink }, `${vmid} ${text(row, 'name') ?? ''}`);
}

/** Draws a node with many guests as a few SVG paths instead of one element per guest. */
function nodeBlock(context: ViewContext, node: string, guests: readonly Row[], alarms: Alarms): Element {
  const kinds = guests.map(backupKind);
  const lines = Math.ceil(guests.length / SQUARES_PER_ROW);
  const marked = guests.map((guest, index) => ({ index, kind: backupKind(guest), level: backupLevel(alarms, guest) }));
  const unseen = kinds.every((kind) => kind === 'u');
  const exceptions = groupBy(
    marked.filter(({ kind, level }) => (unseen ? level !== undefined : kind !== 'f')),
    ({ kind, level = '' }) => `${kind === 'u' && level === '' ? 'pu' : 'mk'} ${kind} ${level}`,
  );
  const square = ({ index, kind }: (typeof marked)[number]): string => {
    const size = kind === 'x' ? 7 : 4;
    const offset = (4 - size) / 2;
    return `M${(index % SQUARES_PER_ROW) * SQUARE_PITCH_PX + offset} ${Math.floor(index / SQUARES_PER_ROW) * SQUARE_PITCH_PX + offset}h${size}v${size}h-${size}z`;
  };
  const rest = guests.length % SQUARES_PER_ROW;
  const whole = (guests.length - rest) / SQUARES_PER_ROW;
  const all = `M0 0h${SQUARES_PER_ROW * SQUARE_PITCH_PX}v${whole * SQUARE_PITCH_PX}H0z${rest === 0 ? '' : `M0 ${whole * SQUARE_PITCH_PX}h${rest * SQUARE_PITCH_PX}v${SQUARE_PITCH_PX}H0z`}`;
  const unsaved = kinds.filter((kind) => kind === 's' || kind === 'x' || kind === 'nj').length;
  const drawing = h(
    'svg',
    { width: SQUARES_PER_ROW * SQUARE_PITCH_PX - 1, height: lines * SQUARE_PITCH_PX, 'aria-hidden': 'true' },
    h('path', { class: unseen ? 'pu' : 'pf', d: all }),
    [...exceptions].map(([classes, same]) => h('path', { class: classes, d: same.map(square).join('') })),
  );
  const label = [drawing, node, ' ', unseen ? h('b', '?') : unsaved > 0 && h('b', unsaved)];
  return context.live ? h('a.bk', { href: `#${route('backups', node)}` }, label) : h('span.bk', label);
}
