/**
 * Implements the `service=` argument, which selects journal lines by unit or program, with names or globs, as `journalctl
 * -u` and `-t` do.
 */

import { shortList } from '../../answer/units.ts';
import type { JournalEntry } from '../../logs/journal-entry.ts';
import { compilePattern } from '../../logs/pattern.ts';
import { servicesOf } from '../../logs/service-programs.ts';
import { unique } from '../../util/collections/unique.ts';
import type { LineFilter, ShownOf } from './line-filters.ts';

const UNIT_SUFFIX = /\.(?:service|scope|(?:auto)?mount|timer|socket|target|slice|swap|path|device)$/;
const MAX_PROGRAMS = 30;

/**
 * Returns a filter for the lines of the services' programs and their helpers (`postfix/smtp`, `sshd-session`), and for what
 * systemd says about the services.
 */
export async function createServiceFilter<E extends JournalEntry>(services: string, shownOf: ShownOf<E>): Promise<LineFilter<E>> {
  const names = services.toLowerCase().split(/[,|]/);
  // A group such as `pve{daemon,proxy}` matches nothing, because splitting it gives no valid names.
  const hasGroup = /[{(].*[,|]/.test(services);
  const wanted = hasGroup ? [] : names.map((name) => name.trim()).filter((name) => name !== '');
  const filters = await Promise.all(wanted.map((name) => filterForService(name, shownOf)));
  return (entry) => filters.some((matches) => matches(entry));
}

async function filterForService<E extends JournalEntry>(service: string, shownOf: ShownOf<E>): Promise<LineFilter<E>> {
  // Drop a trailing `.service`, `@` or `:`.
  const unit = service.replace(/@?\.service$|[@:]$/, '');
  const matchesUnit = await compileGlob(unit);
  // A unit such as `ceph-osd@3` is an instance of the template `ceph-osd`. `*@3` keeps its instance, or it would match all.
  const matchesTemplate = await compileGlob(unit.startsWith('*@') ? unit : withoutInstance(unit));
  // The part before the first wildcard: `pve` of `pve*`.
  const literalPrefix = unit.replace(/\.?[*?[].*/, '');
  const matchByProgram = new Map<string, boolean>();

  function isProgramOfService(program: string): boolean {
    // `postfix/smtp` gives `postfix` and `postfix/smtp`.
    const prefixes = [...program.matchAll(/[/@-]|$/g)].map(({ index }) => program.slice(0, index));
    const serviceAliases = prefixes.flatMap(servicesOf);
    const withoutDirectory = program.replace(/^\/.*\//, '');
    const names = [...prefixes, ...serviceAliases, withoutDirectory];
    // Most programs don't log their instance, so `ceph-osd@3` has to match plain `ceph-osd`.
    return names.some(program.includes('@') ? matchesUnit : matchesTemplate);
  }

  function namesUnit(word: string): boolean {
    const name = word.replace(/\.service$/, '');
    return UNIT_SUFFIX.test(word) && (matchesUnit(name) || matchesUnit(withoutInstance(name)));
  }

  function mentionsUnit(entry: E): boolean {
    // Redaction is costly, so first rule a line out by its raw text.
    if (!entry.message.includes(literalPrefix)) return false;
    const words = shownOf(entry)
      .toLowerCase()
      .split(/[\s:]+|\.{1,3}$/);
    return words.some(namesUnit);
  }

  return (entry) => {
    const program = entry.program.toLowerCase();
    if (!matchByProgram.has(program)) matchByProgram.set(program, isProgramOfService(program));
    if (matchByProgram.get(program) === true) return true;
    const isRequestedProcess = `${program}[${entry.pid}]` === unit;
    return isRequestedProcess || (program === 'systemd' && mentionsUnit(entry));
  };
}

/** Turns a unit such as `ceph-osd@3` into its template, `ceph-osd`. */
function withoutInstance(unit: string): string {
  return unit.replace(/@.*/, '');
}

async function compileGlob(glob: string): Promise<(name: string) => boolean> {
  if (!/[*?[]/.test(glob)) return (name) => name === glob;
  const source = glob
    .replaceAll('.*', '*')
    .replace(/[\\.+(){}$]/g, '\\$&')
    .replaceAll('[!', '[^')
    .replaceAll('?', '.')
    .replaceAll('*', '.*');
  return (await compilePattern(`^${source}$`)).test;
}

/** Returns the notes for a search in which the service matched no line. They suggest the programs that did log. */
export function noServiceNotes(programs: Iterable<string>): readonly string[] {
  // List only short, plain names: a program chooses its own name, and a note isn't fenced off as untrusted text.
  const names = unique(programs)
    .filter((name) => /^[\w./@-]{1,24}$/.test(name))
    .sort();
  return [
    'No line is from that service. service= takes literal names and globs, such as pve*,corosync, but no regular expression.',
    ...(names.length === 0 ? [] : [`Other values for service=: ${shortList(names, MAX_PROGRAMS)}.`]),
  ];
}
