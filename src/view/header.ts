import { isAgeNote, joinAgeNotes } from '../answer/old-data.ts';
import { shortList } from '../answer/units.ts';
import { clearerName } from '../answer/unread-words.ts';
import { groupBy } from '../util/collections/group-by.ts';
import { copyableCommand, riskyCommands } from './advice.ts';
import { type Answer, answerOf, answersIn, type Replies, type Row, rows, text, texts } from './answers.ts';
import { drawDeepCheckAdvice } from './deep-check.ts';
import { foldedUnder, mutedLine } from './elements.ts';
import { type Cause, collectGapCauses, summariseGapCauses } from './gaps.ts';
import { clusterAndTimeLine, type ViewContext } from './parts.ts';
import { type Child, type Element, h } from './tree.ts';

const MAX_NAMED = 8;

/** Draws the header of a view: the cluster name and time, a summary, and any data that couldn't be read. */
export function drawHeader(
  context: ViewContext,
  replies: Replies,
  title: string,
  prefix: Child = undefined,
  belowTitle: Child = undefined,
): Element {
  return h(
    'header',
    clusterAndTimeLine(context, replies, prefix),
    h('h1', title),
    belowTitle,
    drawDeepCheckAdvice(answersIn(replies)),
    gapLines(replies),
    ageNote(replies),
  );
}

/** Refresh bypasses none of the server's caches, so a new answer can hold older data. This note says which. */
function ageNote(replies: Replies): Child {
  const note = joinAgeNotes(answersIn(replies).flatMap((answer) => texts(answer, 'notes').filter(isAgeNote)));
  return note !== undefined && mutedLine(note);
}

/** A card's header. The answer's summary begins with its headline, which becomes the title; the remainder goes below. */
export function answerHeader(context: ViewContext, answer: Answer, prefix: Child): Element {
  const summary = text(answer, 'summary') ?? '';
  const title = text(answer, 'headline') ?? summary;
  return drawHeader(context, { Answer: { answer } }, title, prefix, title !== summary && h('p', summary.slice(title.length)));
}

/**
 * Drops the health check's answer, but not its failure. A view that takes only its colours from it needn't list each check's
 * gaps.
 */
export function withoutHealthAnswer(replies: Replies): Replies {
  const { Health: health, ...others } = replies;
  return answerOf(health) === undefined ? replies : others;
}

/**
 * Draws a line for the unexpected gaps and one for the expected ones. Each opens to show the causes, and the commands that
 * grant missing privileges.
 */
function gapLines(replies: Replies): Child {
  const causes = collectGapCauses(replies);
  const expectedGaps = causes.filter(({ isByDesign }) => isByDesign === true);
  const unexpectedGaps = causes.filter((cause) => !expectedGaps.includes(cause));
  const grants = answersIn(replies).flatMap((answer) => rows(answer, 'grants'));
  // Draws one line. `grantKind` picks its commands: for the privileges that a token needs (`core`), or for the `optional`
  // ones.
  const line = (tag: string, label: Child, gaps: readonly Cause[], grantKind: string): Child => {
    const offered = grants.filter((grant) => grant['kind'] === grantKind);
    const byArea = groupBy(offered, (grant) => `${text(grant, 'gives_access_to')} ${text(grant, 'risk')}`);
    const table = h('table', gaps.map(causeRow), [...byArea.values()].map(grantRow));
    return gaps.length > 0 && h(tag, h('summary', label, ` ${summariseGapCauses(gaps)}`), table);
  };
  return [
    line('details.unread', [h('i.severity.unseen'), h('b', 'Could not be read:')], unexpectedGaps, 'core'),
    line('details.unchecked.muted', 'Not checked:', expectedGaps.map(withClearerNames), 'optional'),
  ];
}

function withClearerNames(cause: Cause): Cause {
  return { ...cause, names: cause.names.map(clearerName) };
}

function causeRow({ names, why }: Cause): Element {
  return h('tr', names.length === 0 ? h('td', { colspan: 2 }, why) : [h('th', shortList(names, MAX_NAMED)), h('td', why)]);
}

/** Draws the commands that grant a privilege. They are folded if it would let the token change something. */
function grantRow(steps: readonly [Row, ...Row[]]): Element {
  const risk = text(steps[0], 'risk');
  const commands = steps.flatMap((step) => text(step, 'command') ?? []);
  const shown =
    risk === undefined
      ? commands.map(copyableCommand)
      : foldedUnder('Only with a privilege that allows changes', riskyCommands(risk, commands));
  return h('tr', h('th', `To see more of ${text(steps[0], 'gives_access_to') ?? ''}`), h('td', shown));
}
