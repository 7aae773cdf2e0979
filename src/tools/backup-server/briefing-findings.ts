/** Runs the checks on backup servers, and builds the table of findings for get_backup_server. */

import { list, long, table, text } from '../../answer/spec.ts';
import { shortList } from '../../answer/units.ts';
import type { HealthSettings } from '../../config/settings.ts';
import { entriesFor } from '../../findings/accepting.ts';
import { type Problem, relationsOf } from '../../findings/causes.ts';
import { type CheckInfo, type CheckOn, checkContext, type RankedFinding } from '../../findings/check.ts';
import { evidenceByObject } from '../../findings/evidence.ts';
import type { FindingTarget } from '../../findings/finding.ts';
import { groupsOf } from '../../findings/groups.ts';
import { type Judgement, runChecks } from '../../findings/judge.ts';
import { SEVERITIES } from '../../findings/severity.ts';
import { whatHappened, whatHappenedTo } from '../../findings/titles.ts';
import { serverChecks } from '../../health/backup-server/catalog.ts';
import { onEveryServer, type ServerFacts } from '../../health/backup-server/check.ts';
import { unreadServerCheck } from '../../health/backup-server/unread-server.ts';
import type { Reports } from '../../models/backup-server/read-reports.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { nonEmpty } from '../../util/collections/non-empty.ts';
import { unique, uniqueBy } from '../../util/collections/unique.ts';

export const findingsTable = table({
  severity: text(SEVERITIES.join(', ')),
  id: text(),
  what: text(),
  server: text('if there are several'),
  on: text(),
  evidence: long(text()),
  caused_by: text('a less severe finding that explains this one'),
  leads_to: list('what this finding explains'),
  related: list('other findings of the same problem, neither cause nor effect'),
});

const CHECKS: readonly CheckOn<ServerFacts>[] = [...serverChecks.map(onEveryServer), unreadServerCheck];

/** @param retired says whether a group's guest is gone or a template, which only the clusters know */
export async function judgeReports(
  { reports, unread }: Pick<Reports, 'reports' | 'unread'>,
  health: HealthSettings,
  now: number,
  retired: ServerFacts['retired'],
): Promise<Judgement<CheckOn<ServerFacts>>> {
  // Limit: this tool belongs to no cluster, so it still shows a finding that each cluster has accepted for itself.
  const { acceptances } = await entriesFor(health, undefined);
  const facts: ServerFacts = { reports, unread, retired };
  return runChecks(CHECKS, facts, {
    context: checkContext(now * 1000, health.thresholds),
    acceptances,
  });
}

/** If one check and severity has more objects than this, some of them share a row. */
const MAX_ROWS_PER_CHECK = 6;
const MAX_NAMES = 30;

/** The problems of one check and severity on one object. They make one row, and count once. */
type ObjectProblems = readonly [Problem, ...Problem[]];

export function byObject(problems: readonly Problem[]): readonly ObjectProblems[] {
  return [...groupBy(problems, ({ check, severity, finding }) => `${check.id} ${severity} ${finding.on.name}`).values()];
}

/** Returns a key that is equal for objects with the same reason, and with causes and consequences from the same checks. */
function reasonKey([{ finding, cause, consequences }]: ObjectProblems): string {
  const related = new Set([cause, ...consequences].map((other) => other?.check.id));
  return `${finding.reason} ${[...related]}`;
}

/** Picks the objects that get a row of their own: the first few, and the first with each further reason. */
function selectForOwnRow(objects: readonly ObjectProblems[]): readonly ObjectProblems[] {
  if (objects.length <= MAX_ROWS_PER_CHECK) return objects;
  const firstOfEachReason = new Set(uniqueBy(objects, reasonKey));
  return objects.filter((object, index) => index < MAX_ROWS_PER_CHECK - 1 || firstOfEachReason.has(object));
}

/** How rows name checks and objects: `BY_ID` in structured output, and `IN_WORDS` in the text. */
interface Naming {
  what(check: CheckInfo, problems: readonly Problem[]): string;
  object(on: FindingTarget): string;
  /** Names a check's findings on these objects. */
  findings(check: CheckInfo, objects: readonly string[]): readonly string[];
}

export const BY_ID: Naming = {
  what: ({ what }) => what,
  object: ({ object = '' }) => object,
  findings: ({ id }, objects) => objects.map((object) => `${id} ${object}`),
};
export const IN_WORDS: Naming = {
  what: (_check, problems) => whatHappenedTo(problems),
  object: ({ title, object = '' }) => title ?? object,
  findings: ({ what }, objects) => [`${what}: ${objects.join(', ')}`],
};

export function findingRows(problems: readonly Problem[], hasSeveralServers: boolean, naming: Naming) {
  return groupsOf(problems).flatMap(({ check, severity, members }) => {
    const common = { severity, id: check.id, what: check.what };
    const objects = byObject(members);
    const shown = selectForOwnRow(objects);
    const otherNames = objects.filter((object) => !shown.includes(object)).map(([{ finding }]) => naming.object(finding.on));
    const rows = shown.map((object) => ({
      ...common,
      what: naming.what(check, object),
      ...cellsOf(object, hasSeveralServers, naming),
    }));
    return otherNames.length === 0
      ? rows
      : [...rows, { ...common, on: `${otherNames.length} more`, evidence: shortList(otherNames, MAX_NAMES) }];
  });
}

function cellsOf(problems: ObjectProblems, hasSeveralServers: boolean, naming: Naming) {
  const { on } = problems[0].finding;
  const relations = problems.map(relationsOf);
  const [cause] = relations.flatMap(({ causes }) => causes);
  const nameFindings = (others: readonly RankedFinding[]): readonly string[] | undefined =>
    nonEmpty(
      [...groupBy(others, ({ check }) => check)].flatMap(([check, sameCheck]) =>
        naming.findings(check, unique(sameCheck.map(({ finding }) => naming.object(finding.on)))),
      ),
    );
  return {
    server: hasSeveralServers ? on.server : undefined,
    on: naming.object(on) || 'host',
    evidence: evidenceByObject(problems.map(({ finding }) => finding))[0]?.evidence,
    caused_by: cause && `${whatHappened(cause)}: ${naming.object(cause.finding.on)} (${cause.finding.evidence})`,
    leads_to: nameFindings(relations.flatMap(({ effects }) => effects)),
    related: nameFindings(relations.flatMap(({ related }) => related)),
  };
}
