/** The findings on a guest's page: its own, and apart from them those of what it relies on. */

import { rankOf } from '../findings/severity.ts';
import { groupBy } from '../util/collections/group-by.ts';
import { unique } from '../util/collections/unique.ts';
import { answerOf, type HealthRow, type Replies, text } from './answers.ts';
import { findingsPart, problemList } from './findings.ts';
import { count } from './format.ts';
import { part, placeholderPart, type ViewContext } from './parts.ts';
import { type Problem, problemsOf, severityOf } from './problems.ts';
import type { Child } from './tree.ts';

type Finding = HealthRow<'details'>;

export function guestFindings(context: ViewContext, replies: Replies, vmid: number): Child {
  const health = answerOf(replies['Health']);
  if (health === undefined) return placeholderPart(context, 'Findings', replies['Health']);
  const problems = problemsOf(health);
  const own = narrow(problems, ({ through }) => through === undefined);
  const reliedOn = narrow(problems, ({ through }) => through !== undefined);
  const list = (shown: readonly Problem[], mayPreview: boolean): Child =>
    problemList(context, shown, mayPreview && hasAlarm(shown), vmid);
  return [
    findingsPart(context, health, own, list(own, true), hasAlarm(reliedOn)),
    reliedOn.length > 0 && part(context, 'What it relies on', countBySeverity(reliedOn), list(reliedOn, !hasAlarm(own))),
  ];
}

function hasAlarm(problems: readonly Problem[]): boolean {
  return problems.some(({ severity }) => severity !== 'info');
}

function countBySeverity(problems: readonly Problem[]): string {
  return [...groupBy(problems, ({ severity }) => severity)]
    .map(([severity, { length }]) => (severity === 'warning' ? count(length, severity) : `${length} ${severity}`))
    .join(', ');
}

/** Keeps some of the problems' findings, worst first. If a problem loses its main ones, each remaining check becomes a problem. */
function narrow(problems: readonly Problem[], keep: (finding: Finding) => boolean): readonly Problem[] {
  return problems
    .flatMap((problem) => {
      const [own, others] = [problem.own.filter(keep), problem.others.filter(keep)];
      if (own.length === problem.own.length) return { ...problem, others };
      if (own.length > 0) return toProblem(own, others);
      return [...groupBy(others, ({ check }) => check).values()].map((findings) => toProblem(findings, []));
    })
    .sort((a, b) => rankOf(a.severity) - rankOf(b.severity));
}

function toProblem(own: readonly Finding[], others: readonly Finding[]): Problem {
  const [worst = {}] = own.toSorted((a, b) => rankOf(severityOf(a)) - rankOf(severityOf(b)));
  const what = unique(own.map((finding) => text(finding, 'what'))).join('; ');
  return { id: text(worst, 'check') ?? '', severity: severityOf(worst), what, own, others };
}
