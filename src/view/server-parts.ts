/** The parts of the overview for a backup server without a cluster. */

import { formatBytes, formatDuration, thousands } from '../answer/units.ts';
import { createAlarmLookup } from './alarms.ts';
import { type Answer, emptyMessage, number, type Reply, type Row, rows, text, time } from './answers.ts';
import { muted } from './elements.ts';
import { age, count, plainWords } from './format.ts';
import { part, partOrPlaceholder, type ViewContext } from './parts.ts';
import { type Column, formatted, table, usageBarColumns } from './table.ts';
import { type Child, h } from './tree.ts';

const MAX_JOBS = 8;
const MAX_GROUPS = 15;

/** The states of jobs and groups that are listed first, worst first. */
const BAD_STATES: readonly unknown[] = [
  ...['failed', 'cannot-start', 'unfinished', 'damaged', 'emptied'],
  ...['doubtful', 'stuck', 'stale', 'older-failed', 'misleading-ok', 'warning'],
];

function hasProblem(row: Row): boolean {
  return BAD_STATES.includes(row['state']);
}

/** An `unknown` group isn't counted as a problem, but it may be one, and can have a finding. */
const NOTABLE_STATES = [...BAD_STATES, 'unknown'];

function isNotable(row: Row): boolean {
  return NOTABLE_STATES.includes(row['state']);
}

function worstFirst(jobsOrGroups: readonly Row[]): readonly Row[] {
  const rank = (row: Row): number => (isNotable(row) ? NOTABLE_STATES.indexOf(row['state']) : NOTABLE_STATES.length);
  return [...jobsOrGroups].sort((a, b) => rank(a) - rank(b));
}

/** A notable state takes the colour of its finding, and any other is muted. */
function stateColumn(answer: Answer): Column {
  const alarms = createAlarmLookup(answer);
  const classOf = (row: Row) => (isNotable(row) ? alarms('any', text(row, 'finding_on')) : 'muted');
  return ['State', (row) => h('span', { class: classOf(row) }, plainWords(text(row, 'state') ?? '').toLowerCase())];
}

function ageOf(row: Row, key: string, answer: Answer): string {
  const at = time(row, key);
  return at === undefined ? '–' : age((time(answer, 'as_of') ?? at) - at);
}

/** Lists the backup groups. A group holds the snapshots of one guest or host. */
export function groupsPart(context: ViewContext, reply: Reply): Child {
  return partOrPlaceholder(context, 'Backups', reply, (answer) => {
    const groups = worstFirst(rows(answer, 'server_groups'));
    const upToDate = groups.filter((row) => row['state'] === 'ok').length;
    const withProblems = groups.filter(hasProblem).length;
    const isOneServer = new Set(groups.map((row) => row['server'])).size === 1;
    const locationOf = (row: Row): string => {
      const path = [text(row, 'datastore'), text(row, 'namespace')].filter(Boolean).join('/');
      return isOneServer ? path : `${text(row, 'server')} ${path}`;
    };
    const body = table(
      [
        ['Group', (row) => [muted(locationOf(row)), ' ', text(row, 'group'), ' ', muted(text(row, 'name'))]],
        stateColumn(answer),
        ['Last usable', (row) => ageOf(row, 'last_usable', answer), 'number'],
        ['Verified', (row) => muted(text(row, 'usable_verified')), 'from-medium'],
        ['Snapshots', (row) => number(row, 'snapshots'), 'number.from-medium'],
        ['Size', (row) => formatted(row, 'size_bytes', formatBytes), 'number.from-medium'],
      ],
      groups,
      MAX_GROUPS,
    );
    const heading = `${thousands(upToDate)} of ${count(groups.length, 'group')} up to date${withProblems === 0 ? '' : `, ${thousands(withProblems)} with problems`}`;
    return part(context, 'Backups', groups.length === 0 ? emptyMessage(answer) : heading, body);
  });
}

export function serverJobsPart(context: ViewContext, reply: Reply): Child {
  return partOrPlaceholder(context, 'Jobs', reply, (answer) => {
    const jobs = worstFirst(rows(answer, 'server_jobs'));
    const withProblems = jobs.filter(hasProblem).length;
    const body = table(
      [
        ['Job', (row) => [text(row, 'name'), ' ', muted(text(row, 'kind'))]],
        ['On', (row) => muted(text(row, 'on')), 'from-medium'],
        stateColumn(answer),
        ['Last run', (row) => ageOf(row, 'last_run', answer), 'number'],
      ],
      jobs,
      MAX_JOBS,
    );
    const heading = withProblems === 0 ? `${jobs.length}, none failing` : `${withProblems} of ${jobs.length} with problems`;
    return part(context, 'Jobs', jobs.length === 0 ? emptyMessage(answer) : heading, body);
  });
}

export function hostsPart(context: ViewContext, reply: Reply): Child {
  return partOrPlaceholder(context, 'Host', reply, (answer) => {
    const hosts = rows(answer, 'server_hosts');
    const describeHost = (row: Row): string => {
      const [version, uptime] = [text(row, 'version'), number(row, 'uptime_s')];
      return [version && `version ${version}`, uptime !== undefined && `up ${formatDuration(uptime)}`].filter(Boolean).join(', ');
    };
    const body = table(
      [
        ['Server', (row) => text(row, 'server')],
        ...usageBarColumns('CPU', 'cpu_pct'),
        ...usageBarColumns('Memory', 'memory_pct'),
      ],
      hosts,
    );
    return part(context, 'Host', hosts.map(describeHost).join('; ') || emptyMessage(answer), body);
  });
}
