/** What `service=` means: units and programs, by name or by glob, as for `journalctl -u` and `-t`. */

import { shortList } from '../../answer/units.ts';
import type { JournalEntry } from '../../logs/journal-entry.ts';
import { compilePattern } from '../../logs/pattern.ts';
import { servicesOf } from '../../logs/service-programs.ts';
import type { LineFilter, ShownOf } from './line-filters.ts';

const UNIT_SUFFIX = /\.(?:service|scope|(?:auto)?mount|timer|socket|target|slice|swap|path|device)$/;
const MAX_PROGRAMS = 30;

/** The lines of a service's program and its helpers (`postfix/smtp`, `sshd-session`), and what systemd says about the service. */
export async function ofService<E extends JournalEntry>(services: string, shownOf: ShownOf<E>): Promise<LineFilter<E>> {
  const names = services.toLowerCase().split(/[,|]/);
  // A group such as `pve{daemon,proxy}` matches nothing, because splitting it gives no valid names.
  const hasGroup = /[{(].*[,|]/.test(services);
  const wanted = hasGroup ? [] : names.map((name) => name.trim()).filter((name) => name !== '');
  const filters = await Promise.all(wanted.map((name) => filterForService(name, shownOf)));
  return (entry) => filters.some((matches) => matches(entry));
}

async function filterForService<E extends JournalEntry>(service: string, shownOf: ShownOf<E>): Promise<LineFilter<E>> {
  const unit = service.replace(/@?\.service$|[@:]$/, '');
  const isUnit = await compileGlob(unit);
  const isTemplate = await compileGlob(unit.startsWith('*@') ? unit : withoutInstance(unit));
  const literalPrefix = unit.replace(/\.?[*?[].*/, '');
  const matchByProgram = new Map<string, boolean>();

  function isProgramOfService(program: string): boolean {
    const prefixes = [...program.matchAll(/[/@-]|$/g)].map(({ index }) => program.slice(0, index));
    const names = [...prefixes, ...prefixes.flatMap(servicesOf), program.replace(/^\/.*\//, '')];
    // Most programs don't log their instance.
    return names.some(program.includes('@') ? isUnit : isTemplate);
  }

  function namesUnit(word: string): boolean {
    const name = word.replace(/\.service$/, '');
    return UNIT_SUFFIX.test(word) && (isUnit(name) || isUnit(withoutInstance(name)));
  }

  return (entry) => {
    const program = entry.program.toLowerCase();
    if (!matchByProgram.has(program)) matchByProgram.set(program, isProgramOfService(program));
    if (matchByProgram.get(program) === true || `${program}[${entry.pid}]` === unit) return true;
    if (program !== 'systemd' || !entry.message.includes(literalPrefix)) return false;
    return shownOf(entry)
      .toLowerCase()
      .split(/[\s:]+|\.{1,3}$/)
      .some(namesUnit);
  };
}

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

/** For a search in which no line was of the service. */
export function noServiceNotes(programs: Iterable<string>): readonly string[] {
  // A program chooses its own name, and a note has no fence.
  const names = [...new Set(programs)].filter((name) => /^[\w./@-]{1,24}$/.test(name)).sort();
  return [
    'No line is from that service. service= takes literal names and globs, such as pve*,corosync, but no regular expression.',
    ...(names.length === 0 ? [] : [`Other values for service=: ${shortList(names, MAX_PROGRAMS)}.`]),
  ];
}
