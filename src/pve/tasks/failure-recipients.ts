import { type Coverage, runsWithin } from '../../time/schedule.ts';
import { type Condition, type NotificationMatcher, type Notifications, plainValue } from './read-notifications.ts';

export interface FailingJob {
  /** Undefined for an event that belongs to no job. */
  readonly id: string | undefined;
  /** The type of the notification: `vzdump`, `replication` or `fencing`. */
  readonly type: string;
  readonly schedule: string | undefined;
}

/** Whether a backup job sends its own mail, in which case no matcher sees its notifications. */
export function mailsDirectly({ notifies, mailto }: { readonly notifies: string; readonly mailto: string | undefined }): boolean {
  return notifies === 'legacy-sendmail' || (notifies === 'auto' && mailto !== undefined);
}

/** The enabled matchers that have an enabled target. */
export function workingMatchers({ targets, matchers }: Notifications): readonly NotificationMatcher[] {
  const live = new Set(targets.filter(({ enabled }) => enabled).map(({ name }) => name));
  return matchers.filter((matcher) => matcher.enabled && matcher.targets.some((name) => live.has(name)));
}

/** Whether it is certain that no matcher passes on a failure of the job, at whatever hour it fails. */
export function isUnheard(job: Omit<FailingJob, 'schedule'>, notifications: Notifications): boolean {
  return workingMatchers(notifications).every((matcher) => sendsFor(matcher, { ...job, schedule: undefined }) === 'never');
}

/** Describes who is notified when the job fails, e.g. `mail-relay; chat (only mon..fri 06:00-20:00); pager (disabled)`. */
export function failureRecipients(job: FailingJob, { targets, matchers }: Notifications): string {
  const isOff = (name: string): boolean => targets.some((target) => target.name === name && !target.enabled);
  const answers = matchers.filter(({ enabled }) => enabled).map((matcher) => ({ matcher, sends: sendsFor(matcher, job) }));
  const always = new Set(
    answers.flatMap(({ matcher, sends }) => (sends === 'always' ? matcher.targets.filter((name) => !isOff(name)) : [])),
  );
  const anyHour = { ...job, schedule: undefined };
  const conditional = answers.flatMap(({ matcher, sends }) => {
    const others = matcher.targets.filter((name) => !always.has(name) && !isOff(name));
    // If a matcher's schedule excludes the time when the job runs, still list its targets, because this misconfiguration is easy to
    // overlook.
    const depends = sends === 'sometimes' || (sends === 'never' && sendsFor(matcher, anyHour) !== 'never');
    return depends && others.length > 0 ? [{ sends, text: `${others.join(', ')} (${openConditions(matcher, anyHour)})` }] : [];
  });
  const parts = [
    ...(always.size > 0 ? [[...always].join(', ')] : conditional.some(({ sends }) => sends === 'sometimes') ? [] : ['nobody']),
    ...conditional.map(({ text }) => text),
    ...[...new Set(answers.flatMap(({ matcher }) => matcher.targets))].filter(isOff).map((name) => `${name} (disabled)`),
  ];
  return parts.join('; ');
}

/**
 * Describes the conditions that can't be evaluated from the job's id and type alone, such as `only mon..fri 08:00-17:00` or `except
 * regex:hostname=^lab`.
 */
function openConditions({ conditions, mode, inverted }: NotificationMatcher, job: FailingJob): string {
  const open = conditions.filter((condition) => holds(condition, job) === 'sometimes');
  const words = open.map(plainValue);
  return `${inverted ? 'except' : 'only'} ${words.join(mode === 'any' ? ' or ' : ' and ')}`;
}

/** Whether a matcher sends the notification when the job fails. Its mode (`all` or `any`) combines the conditions. */
function sendsFor({ conditions, mode, inverted }: NotificationMatcher, job: FailingJob): Coverage {
  // A matcher without conditions matches everything, even if it is inverted.
  if (conditions.length === 0) return 'always';
  const answers = conditions.map((condition) => holds(condition, job));
  const all: readonly Coverage[] = ['never', 'sometimes', 'always'];
  const ranks = answers.map((answer) => all.indexOf(answer));
  const rank = mode === 'any' ? Math.max(...ranks) : Math.min(...ranks);
  return all[inverted ? 2 - rank : rank] ?? 'sometimes';
}

function holds({ kind, value }: Condition, { id, type, schedule }: FailingJob): Coverage {
  if (kind === 'severity') return value.split(/\s*,\s*/).includes('error') ? 'always' : 'never';
  if (kind === 'calendar') return (schedule === undefined ? undefined : runsWithin(schedule, value)) ?? 'sometimes';
  const [, how, name = '', wanted = ''] = /^(exact|regex):([^=]+)=(.*)$/.exec(value) ?? [];
  if (name !== 'type' && name !== 'job-id') return 'sometimes';
  const own = name === 'type' ? type : id;
  if (own === undefined) return 'never';
  if (how !== 'exact') return 'sometimes';
  return wanted.split(/\s*,\s*/).includes(own) ? 'always' : 'never';
}

/** An SMTP target talks to its server itself, without the node's Postfix. */
export function reliesOnLocalMail(notifications: Notifications): boolean {
  const names = workingMatchers(notifications).flatMap(({ targets }) => targets);
  const inUse = notifications.targets.filter(({ name, enabled }) => enabled && names.includes(name));
  return inUse.length > 0 && inUse.every(({ type }) => type === 'sendmail');
}
