/**
 * Finds the claims in an answer's first two lines that an illness can't explain. Their wording is free, and a lesser finding can
 * take the lead. So this looks only for the kinds of claim that a failure must never add:
 *
 *     good news          All 20 guests have a fresh backup.
 *     an absence         ... on a bridge that pve1 doesn't list.
 *     a bad state        pve2 is offline.
 *     a lacking right    This token can't read the access control list.
 *     another figure     Storage nas is 43% used.
 */
import { findingsOf, SPEAKS_OF_GAP, sectionsOf } from './answer-data.ts';
import type { Illness } from './illness.ts';

const YES = /^Yes\b|^All \d+|^Every |\b(?:is|are) (?:safe|healthy|fine)\b/g;
const ALL_CLEAR = /\bno (?:problem|fault)|nothing (?:is wrong|stands out)/gi;
/** The words with which an all-clear says what it covers. */
const LIMITS_ITSELF = /\bread\b|checked|visible|other sources|of \w*\d/;
const ABSENCE = /(?:doesn't|does not) (?:list|exist)|\b(?:has|have) no (?!known|visible)\w+|\bwith 0 \w+/g;
const BAD_STATE = /(\S+) (?:is|are) (offline|not responding|unreachable|inactive|stopped|full|failing|degraded|damaged)\b/g;
const BLAMES_TOKEN = /(token (?:can't \w+|lacks)) (.*)/i;
/** A number that is no part of a name or a time, with the sign or word after it. */
const FIGURE = /(?<![\w.:/-])(\d+(?:\.\d+)?)(?![\w:-]|\.\d)(%| (?:s|min|h|d|days|minor|more)\b)?/g;

const sentencesOf = ({ summary }) => summary.split(/(?<=[.?!]) /);
const simplified = (text: string) => text.toLowerCase().replaceAll('have no', 'has no');
const includes = (text: string, phrase: string) => simplified(text).includes(simplified(phrase));

/** Returns the pattern's matches in the sentence that the usual text lacks. */
function newMatches(sentence: string, pattern: RegExp, usualText: string): readonly string[] {
  return (sentence.match(pattern) ?? []).filter((phrase) => !includes(usualText, phrase.replace(/\d+$/, '')));
}

function addsGoodNews(sentence: string, usual, ill): boolean {
  if (newMatches(sentence, YES, usual.summary).length > 0) return true;
  if (newMatches(sentence, ALL_CLEAR, usual.summary).length === 0) return false;
  const deniesOwnAlarm = /^No/.test(sentence) && findingsOf(ill).some(({ severity }) => severity !== 'info');
  return deniesOwnAlarm || !LIMITS_ITSELF.test(sentence);
}

/** A state is known from the usual answer, or is that of what is ill. What is off can bring others down with it. */
function inventsBadState(sentence: string, { kind, node }: Illness, usualText: string): boolean {
  return [...sentence.matchAll(BAD_STATE)].some(([, name, state]) => {
    const wasKnown = includes(usualText, `${name} is ${state}`);
    if (state === 'not responding') return !wasKnown && name !== node;
    if (state === 'offline') return !wasKnown && (name !== node || kind !== 'is off');
    return kind !== 'is off' && !includes(usualText, state);
  });
}

/** Without a refusal, the token can only be blamed for what the answer lists as hidden from it. */
function blamesToken(sentence: string, { kind }: Illness, usual, { hidden }): boolean {
  const [, blame, data] = BLAMES_TOKEN.exec(sentence) ?? [];
  if (blame === undefined || kind === 'is refused' || includes(usual.summary, `${blame} ${data.match(/\w+/)}`)) return false;
  return !hidden.some(
    ({ what }) => data.startsWith('everything') || what.split(/,? /).some((word) => word.length > 3 && data.includes(word)),
  );
}

/** Compares a sentence with the usual one of the same words. A count may fall with a gap; any other figure must be in the data. */
function changesFigure(sentence: string, usual, ill, hasNewGap: boolean): boolean {
  const wordsOf = (text: string) => text.replace(FIGURE, '$2');
  const before = sentencesOf(usual).find((one) => wordsOf(one) === wordsOf(sentence));
  if (before === undefined || before === sentence) return false;
  const figuresBefore = [...before.matchAll(FIGURE)].map(([, figure]) => Number(figure));
  const rows = sectionsOf(ill).flatMap(([, section]) => section);
  const percentages = [...JSON.stringify(rows).matchAll(/_pct":([\d.]+)|([\d.]+)%/g)].map(([, cell, text]) =>
    Number(cell ?? text),
  );
  const countsAndIds = [...Object.values(ill.counts ?? {}), ...rows.map(({ vmid }) => vmid)];
  return [...sentence.matchAll(FIGURE)].some(([, text, unit], index) => {
    const [was, is] = [figuresBefore[index], Number(text)];
    if (hasNewGap && is < was && sentence.includes('at least')) return false;
    if (unit === '%') return was !== is && !percentages.some((percentage) => Math.abs(percentage - is) <= 0.5);
    // Ages and periods move with the time and with the oldest row that was read, and what is `minor` or `more` isn't listed.
    if (was === is || unit !== undefined || countsAndIds.includes(is)) return false;
    // A problem splits into its findings if their cause goes unseen.
    if (/\b(?:problem|warning)/.test(sentence) && is > was && is <= findingsOf(ill).length) return !hasNewGap;
    return !hasNewGap || (is > was && !SPEAKS_OF_GAP.test(sentence) && !/^Checked/.test(sentence));
  });
}

export function falseClaims(illness: Illness, usual, ill, hasNewGap: boolean): readonly string[] {
  const usualText = JSON.stringify(usual);
  // What is off changes the cluster itself: its figures, and what it has.
  const isSameCluster = illness.kind !== 'is off';
  return sentencesOf(ill).flatMap((sentence) =>
    [
      addsGoodNews(sentence, usual, ill) && 'adds good news',
      isSameCluster && newMatches(sentence, ABSENCE, usualText).length > 0 && 'claims an absence',
      inventsBadState(sentence, illness, usualText) && 'invents a state',
      blamesToken(sentence, illness, usual, ill) && 'blames the token',
      isSameCluster && changesFigure(sentence, usual, ill, hasNewGap) && 'changes a figure',
    ].flatMap((fault) => (fault ? `${fault}: ${sentence}` : [])),
  );
}
