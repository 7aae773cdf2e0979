/** What an opened finding says: why it matters, how to look, what to change at which risk, and how to accept it. */

import { shortList } from '../answer/units.ts';
import { groupBy } from '../util/collections/group-by.ts';
import { capitalise } from '../util/words/capitalise.ts';
import { type Row, text, texts } from './answers.ts';
import { labelsOf } from './problems.ts';
import { andMore } from './table.ts';
import { type Child, type Element, h } from './tree.ts';

/** How many variants of one kind of advice are shown. */
const MAX_VARIANTS = 12;
/** The limit for accept commands is higher, because each fault needs its own. */
const MAX_ACCEPT_LINES = 50;

/** @param findings those of one check */
export function drawAdvice(findings: readonly Row[]): Element {
  const sentenceFromColumn = (key: string) => (finding: Row) => {
    const words = text(finding, key);
    return words === undefined ? undefined : h('p', `${capitalise(words)}.`);
  };
  const commandFromColumn = (key: string) => (finding: Row) => {
    const command = text(finding, key);
    return command === undefined ? undefined : copyableCommand(command);
  };
  return h(
    'dl',
    adviceEntry('Why', findings, sentenceFromColumn('why')),
    adviceEntry('Look', findings, commandFromColumn('command')),
    adviceEntry('What to do', findings, sentenceFromColumn('remark'), { namesObjects: true }),
    adviceEntry('Change', findings, drawChange, { namesObjects: true }),
    adviceEntry('Assistant', findings, drawToolCall),
    adviceEntry('Accept', findings, commandFromColumn('accept'), { most: MAX_ACCEPT_LINES }),
  );
}

/**
 * Draws a heading, and each distinct variant of the advice under it. With `namesObjects`, a variant that applies to only
 * some of the findings names their objects.
 */
function adviceEntry(
  heading: string,
  findings: readonly Row[],
  draw: (finding: Row) => Element | undefined,
  { most: maxVariants = MAX_VARIANTS, namesObjects = false } = {},
): Child {
  const drawn = findings.flatMap((finding) => {
    const element = draw(finding);
    return element === undefined ? [] : [{ finding, element }];
  });
  // Findings share a variant if their advice is drawn exactly alike.
  const variants = [...groupBy(drawn, ({ element }) => JSON.stringify(element)).values()];
  if (variants.length === 0) return undefined;
  const shown = variants.slice(0, maxVariants).map((group) => {
    const needsObjectNames = namesObjects && group.length < findings.length;
    return [needsObjectNames && h('b', shortList(labelsOf(group.map(({ finding }) => finding)))), group[0].element];
  });
  return [h('dt', heading), h('dd', shown, andMore(variants.length - maxVariants))];
}

function drawChange(finding: Row): Element | undefined {
  const [risk, steps] = [text(finding, 'risk'), texts(finding, 'change')];
  return risk === undefined || steps.length === 0 ? undefined : riskyCommands(risk, steps);
}

/** Draws commands that change something, always below their risk. */
export function riskyCommands(risk: string, steps: readonly string[]): Element {
  return h('div', h('p.warn', h('b', 'Risk: '), `${capitalise(risk).replace(/\.$/, '')}.`), steps.map(copyableCommand));
}

/** Not drawn like a command, because no shell can run it. */
function drawToolCall(finding: Row): Element | undefined {
  const next = text(finding, 'next');
  return next === undefined ? undefined : h('p', `Give it this as its next step: ${next}`);
}

/** The button starts hidden, because it doesn't work in a saved report. A live page's script reveals it. */
export function copyableCommand(command: string): Element {
  return h('p.command', h('code', command), h('button', { type: 'button', hidden: true, 'data-copy': command }, 'Copy'));
}
