/**
 * Sorts a journal's entries into templates. Only one entry of each template is redacted and judged, and the number of
 * templates is limited, so that neither a flood nor endless variety costs much.
 *
 * Two things select the template of a message such as `I/O error, dev sda, sector 42`:
 * - its shape, the text without any variable part: `I/O error, dev #, sector #`;
 * - its names, the devices, guests and processes in it: `sda`.
 *
 * Messages aren't redacted yet, so they are sealed. `SealedText.sorter(keyOf)` returns a function that applies `keyOf` to
 * the raw text, and reveals only an id, which is equal for equal keys.
 */

import { SealedText } from '../redact/sealed-text.ts';
import { type NamedFault, recogniseFault } from './faults.ts';
import type { JournalEntry } from './journal-entry.ts';
import { firstLineOf, guestNamedIn, journalShapeOf, namesIn, processNamedIn } from './line-shape.ts';
import { familyOf, type ProgramFamily, programNameOf } from './quoted-programs.ts';
import { isChildOfSystemd, isSpawnFailure } from './spawn-failures.ts';
import { stateKeyOf } from './state-lines.ts';
import { isProblem, soundsBad, type Tone, toneOf } from './tone.ts';

/** A log template: the lines of one program that differ only in their numbers, and name the same devices and guests. */
export interface Template {
  readonly program: string;
  /** The kind of program. Undefined if the program is not quoted, which means that its lines are only counted. */
  readonly family: ProgramFamily | undefined;
  readonly priority: number | undefined;
  /** One of its lines, to judge it by. Although redacted, it can still hold a password that is an ordinary word. */
  readonly text: string;
  /** Equal for templates that differ only in the devices and guests that they name. */
  readonly shape: string;
  readonly names: readonly string[];
  readonly vmid: number | undefined;
  /** The process that a line of the kernel is about. */
  readonly process: number | undefined;
  readonly tone: Tone;
  readonly fault: NamedFault | undefined;
  /** Set as soon as two of its lines differ in more than their numbers, as by their paths. */
  isMixed?: boolean;
}

// The limits on the number of templates. Beyond them, further lines are counted together.
const MAX_TEMPLATES = 10_000;
const MAX_PER_SHAPE = 300;
const MAX_PER_QUOTED_PROGRAM = 3_000;
const MAX_PER_UNQUOTED_PROGRAM = 300;
/** A long line counts as several templates against its program's limit, because it takes that much longer to redact. */
const CHARS_PER_TEMPLATE = 400;
/** Problems and faults can exceed the limits by these factors, so that harmless lines can't displace them. */
const PROBLEM_LIMIT_FACTOR = 1.2;
const FAULT_LIMIT_FACTOR = 1.4;

const MAX_CACHE_ENTRIES = 30_000;

/**
 * Returns a function that gives each entry its template. Finding a message's shape is slow, so the results are cached by
 * its wording: the text with only the numbers removed.
 */
export function createTemplateSorter(): (entry: JournalEntry) => Template {
  const wordingIdOf = SealedText.sorter((raw) => hashOf(firstLineOf(raw), { skipsFigures: true }));
  const hashNames = createNamesHasher();
  const namesIdOf = SealedText.sorter((raw) => hashNames(firstLineOf(raw)));
  const noNamesId = namesIdOf(EMPTY_MESSAGE);
  const findFamily = createFamilyFinder();
  const registry = new TemplateRegistry();
  const cache = new Map<string, Template>();

  return (entry) => {
    const family = findFamily(entry);
    const wording = `${entry.program} ${family} ${entry.priority} ${wordingIdOf(entry.message)}`;
    const cachedWithoutNames = cache.get(wording);
    if (cachedWithoutNames !== undefined) return cachedWithoutNames;

    const namesId = isQuoted(family) ? namesIdOf(entry.message) : noNamesId;
    const wordingAndNames = `${wording} ${namesId}`;
    const cachedWithNames = cache.get(wordingAndNames);
    if (cachedWithNames !== undefined) return cachedWithNames;

    const template = registry.templateFor(entry, family, namesId);
    registry.markIfMixed(template, wording);

    if (cache.size >= MAX_CACHE_ENTRIES) cache.clear();
    // A line that names nothing is cached by its wording alone, which saves looking for names the next time.
    cache.set(namesId === noNamesId ? wording : wordingAndNames, template);
    return template;
  };
}

/** A message that names nothing and reports no failure. It shows which id a sorter gives to all such messages. */
const EMPTY_MESSAGE = new SealedText('', (raw) => raw);

function isQuoted(family: ProgramFamily | undefined): boolean {
  return family !== undefined;
}

/** Like `familyOf`, but a failure to spawn a program counts as systemd's line, although it bears that program's name. */
function createFamilyFinder(): (entry: JournalEntry) => ProgramFamily | undefined {
  const verdictIdOf = SealedText.sorter((raw) => String(isSpawnFailure(firstLineOf(raw))));
  const noFailureId = verdictIdOf(EMPTY_MESSAGE);
  return (entry) => {
    const reportsSpawnFailure = isChildOfSystemd(entry.program) && verdictIdOf(entry.message) !== noFailureId;
    return reportsSpawnFailure ? 'systemd' : familyOf(entry);
  };
}

/** Holds the templates of one journal, and keeps their number within the limits. */
class TemplateRegistry {
  readonly #shapeIdOf = SealedText.sorter((raw) => hashOf(journalShapeOf(firstLineOf(raw))));
  readonly #roughToneIdOf = SealedText.sorter((raw) => roughToneOf(firstLineOf(raw)));
  readonly #templates = new Map<string, Template>();
  /** How many templates each shape and each program has used. */
  readonly #counts = new Map<string, number>();
  readonly #firstWordings = new Map<Template, string>();

  /** Finds or creates an entry's template. Over a limit, returns a catch-all template that many lines share. */
  templateFor(entry: JournalEntry, family: ProgramFamily | undefined, namesId: number): Template {
    const shape = `${entry.program} ${family} ${this.#shapeIdOf(entry.message)}`;
    const key = `${shape} ${entry.priority} ${namesId}`;
    const existing =
      this.#templates.get(key) ?? this.#catchAllOfProgram(entry, family) ?? this.#catchAllOfShape(entry, family, shape);
    if (existing !== undefined) return existing;

    const cost = Math.max(1, entry.message.abridged.length / CHARS_PER_TEMPLATE);
    this.#counts.set(shape, this.#usedBy(shape) + 1);
    this.#counts.set(entry.program, this.#usedBy(entry.program) + cost);
    return this.#getOrCreate(key, () => createTemplate(entry, family, shape));
  }

  /** Sets a template's `isMixed` once it has been seen with two different wordings. */
  markIfMixed(template: Template, wording: string): void {
    const firstWording = this.#firstWordings.get(template);
    if (firstWording === undefined) this.#firstWordings.set(template, wording);
    else if (firstWording !== wording) template.isMixed = true;
  }

  /** Returns the template that a program's lines of a similar tone share, if the program or the journal is over its limit. */
  #catchAllOfProgram(entry: JournalEntry, family: ProgramFamily | undefined): Template | undefined {
    const programLimit = isQuoted(family) ? MAX_PER_QUOTED_PROGRAM : MAX_PER_UNQUOTED_PROGRAM;
    const shareOfLimit = Math.max(this.#usedBy(entry.program) / programLimit, this.#templates.size / MAX_TEMPLATES);
    if (shareOfLimit < 1) return undefined;

    // Endless different programs would need endless catch-alls, so in the end new programs are all called `others`.
    const keepsName = this.#counts.has(entry.program) || this.#templates.size < 2 * MAX_TEMPLATES;
    const program = keepsName ? entry.program : 'others';
    const key = `rest of ${program} ${family} ${entry.priority} ${this.#roughToneIdOf(entry.message)}`;
    const catchAll = this.#getOrCreate(key, () => withoutNames(createTemplate({ ...entry, program }, family, key)));
    // The catch-all is as severe as the entry, so it shows whether the higher limit for problems or faults applies.
    return shareOfLimit >= limitFactorOf(catchAll) ? catchAll : undefined;
  }

  /** Returns the template that the lines of one shape share whatever they name, if that shape is over its limit. */
  #catchAllOfShape(entry: JournalEntry, family: ProgramFamily | undefined, shape: string): Template | undefined {
    if (this.#usedBy(shape) < MAX_PER_SHAPE) return undefined;
    return this.#getOrCreate(shape, () => withoutNames(createTemplate(entry, family, shape)));
  }

  #usedBy(shapeOrProgram: string): number {
    return this.#counts.get(shapeOrProgram) ?? 0;
  }

  #getOrCreate(key: string, create: () => Template): Template {
    const template = this.#templates.get(key) ?? create();
    this.#templates.set(key, template);
    return template;
  }
}

function createTemplate(entry: JournalEntry, family: ProgramFamily | undefined, shape: string): Template {
  const text = firstLineOf(entry.message.abridged);
  const fault = family && recogniseFault(family, text);
  return {
    program: programNameOf(entry),
    family,
    priority: entry.priority,
    text,
    shape,
    names: isQuoted(family) ? namesIn(text) : [],
    vmid: family && guestNamedIn(text),
    process: family === 'kernel' ? processNamedIn(text) : undefined,
    tone: fault === undefined ? toneOf(entry, family, text) : 'error',
    fault,
  };
}

/** Removes the devices and guests from a template whose lines are counted together, whatever they are about. */
function withoutNames(template: Template): Template {
  const fault = template.fault && { kind: template.fault.kind, device: undefined };
  return { ...template, names: [], vmid: undefined, process: undefined, fault };
}

function limitFactorOf({ fault, tone }: Template): number {
  if (fault !== undefined) return FAULT_LIMIT_FACTOR;
  return isProblem(tone) ? PROBLEM_LIMIT_FACTOR : 1;
}

function roughToneOf(message: string): string {
  return recogniseFault('kernel', message)?.kind ?? String(soundsBad(message));
}

/** Memory addresses and offsets, which name no device, guest or process. */
const LONG_FIGURES = /\b(?:0x[\da-f]+|\d{10,})\b/g;

/**
 * Returns a function that hashes what a message names. It has a cache, because looking for names is slow, and the lines of a
 * flood mostly differ only in long figures.
 */
function createNamesHasher(): (message: string) => string {
  const cache = new Map<string, string>();
  return (message) => {
    const key = hashOf(message.replace(LONG_FIGURES, ''));
    // `stateKeyOf` adds the numbers that matter in a line about storage, such as how many members of an array are active.
    const namesKey = cache.get(key) ?? hashOf(`${namesIn(message)} ${processNamedIn(message)}${stateKeyOf(message)}`);
    if (cache.size >= MAX_CACHE_ENTRIES) cache.clear();
    cache.set(key, namesKey);
    return namesKey;
  };
}

function isDigit(code: number): boolean {
  return code >= 0x30 && code <= 0x39;
}

/** From `a` to `f`, or the `x` of `0x`. */
function isHexLetter(code: number): boolean {
  return (code >= 0x61 && code <= 0x66) || code === 0x78;
}

/**
 * Hashes a text to four characters. A sorter keeps every key that it has seen, so keys must be short. Two 32-bit hashes make
 * a collision unlikely enough.
 */
function hashOf(text: string, { skipsFigures = false } = {}): string {
  let fnvHash = 0x811c9dc5;
  let polynomialHash = 0;
  let isInFigure = false;
  for (let index = 0; index < text.length; index += 1) {
    const code = text.charCodeAt(index);
    isInFigure = isDigit(code) || (isInFigure && isHexLetter(code));
    if (skipsFigures && isInFigure) continue;
    fnvHash = Math.imul(fnvHash ^ code, 0x01000193);
    polynomialHash = (Math.imul(polynomialHash, 31) + code) | 0;
  }
  return String.fromCharCode(fnvHash >>> 16, fnvHash, polynomialHash >>> 16, polynomialHash);
}
