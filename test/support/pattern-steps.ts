/**
 * A backtracking matcher that counts its steps, so that a test can tell how a pattern's cost grows without a clock. It reads the
 * pattern's structure itself, and leaves single characters and boundaries to the real engine.
 */

type Next = (at: number) => boolean;
type Matcher = (at: number, next: Next) => boolean;

const OPENING = /\((?:\?(?:[:=!]|<[=!]|<\w+>))?/y;
const BOUNDARY = /[$^]|\\[bB]/y;
const REFERENCE = /\\[1-9]/y;
const CHARACTER = /\[(?:\\.|[^\]\\])*\]|\\(?:[pPu]\{[^}]+\}|u\w{4}|x\w{2}|[^k])|[^\\]/sy;
const QUANTIFIER = /(?:[*+?]|\{\d+(?:,\d*)?\})\??/y;

const SIGNS: Readonly<Record<string, string>> = { '*': '0,', '+': '1,', '?': '0,1' };

/** Ends a search that would take for ever. */
const MAX_STEPS = 5_000_000;

export class CountedPattern {
  readonly #pattern: RegExp;
  readonly #reach: number;
  readonly #matcher: Matcher;
  #position = 0;
  #groups = 0;

  #text = '';
  #steps = 0;
  #captured: (string | undefined)[] = [];

  /** @param reach shortens every bounded repetition to so many more than its minimum, so that a short text outgrows it */
  constructor(pattern: RegExp, reach = Number.POSITIVE_INFINITY) {
    this.#pattern = pattern;
    this.#reach = reach;
    this.#matcher = this.#alternatives(1);
  }

  /** Searches as `replace` does. `steps` is infinite if the search was given up. */
  search(text: string): { readonly steps: number; readonly matches: readonly string[] } {
    this.#text = text;
    this.#steps = 0;
    const matches: string[] = [];
    let end = 0;
    const done: Next = (at) => {
      end = at;
      return true;
    };
    for (let at = 0; at <= text.length; at = Math.max(at + 1, end)) {
      const isMatch = this.#matcher(at, done);
      if (isMatch) matches.push(text.slice(at, end));
      if (isMatch ? !this.#pattern.global : this.#pattern.sticky) break;
    }
    return { steps: this.#steps > MAX_STEPS ? Number.POSITIVE_INFINITY : this.#steps, matches };
  }

  #step(): boolean {
    this.#steps += 1;
    return this.#steps <= MAX_STEPS;
  }

  #take(token: RegExp): string | undefined {
    token.lastIndex = this.#position;
    const found = token.exec(this.#pattern.source)?.[0];
    this.#position += found?.length ?? 0;
    return found;
  }

  #native(source: string): RegExp {
    return new RegExp(source, `${this.#pattern.flags.replace(/[gy]/g, '')}y`);
  }

  /** @param way -1 inside a lookbehind, which is matched from right to left */
  #alternatives(way: number): Matcher {
    const first = this.#sequence(way);
    if (this.#take(/\|/y) === undefined) return first;
    const others = this.#alternatives(way);
    return (at, next) => first(at, next) || others(at, next);
  }

  #sequence(way: number): Matcher {
    if (this.#take(/(?=[|)]|$)/y) !== undefined) return (at, next) => next(at);
    const term = this.#repeated(this.#atom(way));
    const rest = this.#sequence(way);
    const [first, second] = way > 0 ? [term, rest] : [rest, term];
    return (at, next) => first(at, (middle) => second(middle, next));
  }

  #atom(way: number): Matcher {
    const opening = this.#take(OPENING);
    if (opening !== undefined) return this.#group(opening, way);
    const boundary = this.#take(BOUNDARY);
    if (boundary !== undefined) return this.#boundary(this.#native(boundary));
    const reference = this.#take(REFERENCE);
    if (reference !== undefined) return this.#reference(Number(reference.slice(1)));
    const character = this.#take(CHARACTER);
    if (character === undefined) throw new Error(`Unknown syntax at ${this.#position} in ${this.#pattern}`);
    return this.#character(this.#native(character), way);
  }

  #boundary(native: RegExp): Matcher {
    return (at, next) => {
      native.lastIndex = at;
      return this.#step() && native.test(this.#text) && next(at);
    };
  }

  #reference(group: number): Matcher {
    return (at, next) => {
      const captured = this.#captured[group] ?? '';
      return this.#step() && this.#text.startsWith(captured, at) && next(at + captured.length);
    };
  }

  #character(native: RegExp, way: number): Matcher {
    const known: boolean[] = [];
    const fits = (index: number): boolean => {
      const code = this.#text.charCodeAt(index);
      native.lastIndex = index;
      known[code] ??= native.test(this.#text);
      return known[code];
    };
    return (at, next) => {
      const index = way > 0 ? at : at - 1;
      return this.#step() && index >= 0 && index < this.#text.length && fits(index) && next(at + way);
    };
  }

  #group(opening: string, way: number): Matcher {
    const isLook = /[=!]$/.test(opening);
    const isCapture = !isLook && opening !== '(?:';
    if (isCapture) this.#groups += 1;
    const group = this.#groups;
    const lookWay = opening.includes('<') ? -1 : 1;
    const inside = this.#alternatives(isLook ? lookWay : way);
    this.#take(/\)/y);
    const isWanted = opening.endsWith('=');
    if (isLook) return (at, next) => inside(at, () => true) === isWanted && next(at);
    if (!isCapture) return inside;
    return (at, next) =>
      inside(at, (end) => {
        this.#captured[group] = this.#text.substring(at, end);
        return next(end);
      });
  }

  #repeated(atom: Matcher): Matcher {
    const quantifier = this.#take(QUANTIFIER);
    if (quantifier === undefined) return atom;
    const [from = '', to = from] = (SIGNS[quantifier.charAt(0)] ?? quantifier.replace(/[{}?]/g, '')).split(',');
    const least = Number(from);
    const most = to === '' ? Number.POSITIVE_INFINITY : Math.min(Number(to), least + this.#reach);
    const isLazy = quantifier.length > 1 && quantifier.endsWith('?');
    const repeat = (at: number, next: Next, count: number): boolean => {
      if (isLazy && count >= least && next(at)) return true;
      if (count < most && atom(at, (end) => (end !== at || count < least) && repeat(end, next, count + 1))) return true;
      return !isLazy && count >= least && next(at);
    };
    return (at, next) => repeat(at, next, 0);
  }
}
