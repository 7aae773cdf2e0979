/** Turns the texts of `where=` into tests. A test holds, fails, or is unknown. It compares literal text, never a pattern. */

import { ApiError } from '../../api/errors.ts';
import { REDACTED } from '../../redact/marker.ts';
import { booleanToDigit, hasValue, withoutWildcards } from '../common/match-settings.ts';
import { AMOUNT_FORMS, type Amount, parseAmount } from './amounts.ts';
import { type ComparedColumn, compareColumn, isColumn } from './compared-columns.ts';
import {
  alternativesIn,
  isPlainValue,
  type Operator,
  readCondition,
  splitConditions,
  type WrittenCondition,
} from './condition-syntax.ts';
import { type GuestValue, type Item, NOT_SET, UNKNOWN, type Verdict } from './guest-value.ts';

export interface Condition {
  readonly column: ComparedColumn;
  /** The condition as it was understood. */
  readonly text: string;
  /** The texts that it looks for, so that an answer can point out one that no guest has. */
  readonly alternatives: readonly Alternative[];
  /** Set for `<` and `>`. */
  readonly limit?: Amount;
  holds(value: GuestValue): Verdict;
}

interface Alternative {
  readonly text: string;
  matches(value: GuestValue): Verdict;
}

export const NONE = 'none';

const COMPARISONS: Partial<Record<Operator, (own: number, limit: number) => boolean>> = {
  '<': (own, limit) => own < limit,
  '<=': (own, limit) => own <= limit,
  '>': (own, limit) => own > limit,
  '>=': (own, limit) => own >= limit,
};

export const SYNTAX_HINT =
  "Write a field, one of = != < <= > >= ~ !~, and a value; | parts alternatives. For example: memory>=16G, ha=none, os~centos|rocky. A shell needs quotes: where='cpus>8'.";

/**
 * @param now seconds since the epoch
 * @throws ApiError `bad-argument` for a condition that can't be evaluated
 */
export function parseConditions(texts: readonly string[], now: number): readonly Condition[] {
  return texts.flatMap((text) => splitConditions(text, isColumn)).map((text) => parseCondition(text, now));
}

function refusal(text: string, reason: string, hint?: string): ApiError {
  return new ApiError('bad-argument', `where: ${JSON.stringify(text.slice(0, 80))} ${reason}.`, { hint });
}

function parseCondition(text: string, now: number): Condition {
  const written = readCondition(text);
  if (written === undefined || !isPlainValue(written.value, isColumn)) throw refusal(text, 'is not a condition', SYNTAX_HINT);
  const typedValue = alternativesIn(written.value).join('|');
  const value = typedValue.toLowerCase();
  const column = columnOf(written, value);
  const lacksPercentSign = column.scale === 'percent' && /\d$/.test(value);
  const understood = `${column.name}${written.operator}${typedValue}${lacksPercentSign ? '%' : ''}`;
  const compare = COMPARISONS[written.operator];
  if (compare !== undefined) {
    const limit = requireAmount(text, value, column, now);
    return { column, text: understood, alternatives: [], limit, holds: (own) => hasAmount(own, limit, compare) };
  }
  const isPart = written.operator.endsWith('~');
  const alternatives = value.split('|').map((part) => parseAlternative(text, { wanted: part, isPart }, column, now));
  const isNegated = written.operator.startsWith('!');
  return {
    column,
    text: understood,
    alternatives,
    holds(own) {
      const verdicts = alternatives.map(({ matches }) => matches(own));
      if (verdicts.includes(true)) return !isNegated;
      if (verdicts.includes(undefined)) return undefined;
      // A container has no BIOS, so it doesn't meet `bios!=ovmf` either.
      return isNegated && (own.items.length > 0 || own.whyUnknown !== undefined);
    },
  };
}

function columnOf({ field, operator }: WrittenCondition, value: string): ComparedColumn {
  const column = compareColumn(field, 'where');
  // The configuration shows which VMs have no agent, so no agent is asked whether it responds.
  const asksForNoAgent = column.name === 'agent' && operator === '=' && value.split('|').every(isOff);
  if (asksForNoAgent) return { ...column, needs: ['config'] };
  // Our column `cpu` is the load. `cpu=host` means Proxmox's setting of that name.
  const meansCpuType = column.name === 'cpu' && /^[a-z]/i.test(value) && value !== UNKNOWN;
  return meansCpuType ? compareColumn('cpu_type', 'where') : column;
}

function isOff(wanted: string): boolean {
  return wanted === NONE || wanted === NOT_SET || booleanToDigit(wanted) === '0';
}

function requireAmount(text: string, wanted: string, column: ComparedColumn, now: number): Amount {
  const { name, scale } = column;
  if (scale === 'text')
    throw refusal(
      text,
      `can't be compared, because ${name} is text`,
      `Use =, !=, ~ or !~. ${name}!=none finds guests that have any.`,
    );
  const amount = parseAmount(wanted, column, now);
  if (amount !== undefined) return amount;
  const hint = name === 'mem' ? 'mem is the share in use; memory is the size, and mem_used what is in use.' : undefined;
  throw refusal(text, `can't be compared, because ${name} takes ${AMOUNT_FORMS[scale]}`, hint);
}

function parseAlternative(
  text: string,
  { wanted, isPart }: { readonly wanted: string; readonly isPart: boolean },
  column: ComparedColumn,
  now: number,
): Alternative {
  const { name, scale } = column;
  const alternative = (matches: Alternative['matches']): Alternative => ({ text: wanted, matches });
  if (!isPart && wanted === UNKNOWN) return alternative(({ whyUnknown }) => whyUnknown !== undefined);
  if (!isPart && (wanted === NONE || wanted === NOT_SET)) return alternative(isUnset);
  if (scale === 'text' || scale === 'setting') return alternative((own) => hasText(own, wanted, isPart, column));
  const isExact = scale === 'number' || scale === 'bytes' || /^0%?$/.test(wanted);
  if (isPart || !isExact) throw refusal(text, `can't be compared, because ${name} needs ${isExact ? '=, < or >' : '< or >'}`);
  const amount = requireAmount(text, wanted, column, now);
  return alternative((own) => hasAmount(own, amount, (a, b) => a === b));
}

function isUnset({ items, synonyms = [], whyUnknown, mayBeUnset }: GuestValue): Verdict {
  // Some settings, such as `vga`, have a value `none` of their own.
  if ([...items, ...synonyms].some((item) => item === undefined || item === NONE)) return true;
  if (mayBeUnset) return undefined;
  return items.length > 0 ? false : falseUnless(whyUnknown);
}

function hasAmount({ items, whyUnknown }: GuestValue, limit: Amount, compare: (own: number, limit: number) => boolean): Verdict {
  const amounts = items.flatMap((item) => (item === undefined ? [] : (limit.measure(item) ?? [])));
  return amounts.some((own) => compare(own, limit.amount)) || falseUnless(whyUnknown);
}

function hasText(own: GuestValue, wanted: string, isPart: boolean, column: ComparedColumn): Verdict {
  const texts = textsOf([...(own.certainItems ?? own.items), ...(own.synonyms ?? [])]);
  // The marker of a secret is no part of the value, so `notes~red` doesn't find it.
  const hasPart = (text: string): boolean => text.split(REDACTED).some((piece) => piece.includes(withoutWildcards(wanted)));
  const isWanted = (text: string): boolean => (isPart ? hasPart(text) : isSameText(text, wanted, column));
  if (texts.some(isWanted)) return true;
  if (own.matches !== undefined) return own.matches(wanted);
  return isRedacted(own) ? undefined : falseUnless(own.whyUnknown);
}

/** Our own columns are compared whole, so that `responding` doesn't find "not responding". A `*` at either end stands for any text. */
function isSameText(text: string, wanted: string, { name, scale }: ComparedColumn): boolean {
  if (scale === 'setting') return hasValue(text, { name, value: wanted });
  const core = withoutWildcards(wanted);
  if (wanted.startsWith('*')) return wanted.endsWith('*') ? text.includes(core) : text.endsWith(core);
  return wanted.endsWith('*') ? text.startsWith(core) : booleanToDigit(text) === booleanToDigit(wanted);
}

function textsOf(items: readonly Item[]): readonly string[] {
  return items.flatMap((item) => (item === undefined ? [] : String(item).toLowerCase()));
}

/** Whether a secret was taken out of the value. A condition never sees it, and so can't rule it out. */
function isRedacted({ items, synonyms = [] }: GuestValue): boolean {
  return textsOf([...items, ...synonyms]).some((text) => text.includes(REDACTED));
}

function falseUnless(whyUnknown: string | undefined): Verdict {
  return whyUnknown === undefined ? false : undefined;
}
