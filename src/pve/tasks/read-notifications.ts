import { cleaned, cleanedList, commentOf, namedRows } from '../../answer/shown-text.ts';
import { attempt } from '../../api/attempt.ts';
import { toApiError } from '../../api/errors.ts';
import { boolOf, listOf } from '../../api/lenient.ts';
import { complete, gather, mergeGaps, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../api/call.ts';
import { parseMatcherExpression } from './match-expression.ts';

type NotificationTarget = Readonly<ReturnType<typeof parseTargets>[number]>;

/** A rule that routes matching notifications to targets. */
export type NotificationMatcher = Readonly<ReturnType<typeof parseMatchers>[number]>;

export interface Notifications {
  readonly targets: readonly NotificationTarget[];
  readonly matchers: readonly NotificationMatcher[];
}

const TARGET_TYPES = ['sendmail', 'smtp', 'gotify', 'webhook'] as const;

/**
 * Reads notification targets and matchers. Reading the targets' destinations costs one more request per target type. Returns
 * undefined before 8.1 (no notification system) or if the read fails.
 *
 * Source: GET /cluster/notifications/targets, /matchers, /endpoints/{kind} (Mapping.Audit on /mapping/notifications).
 */
export async function readNotifications(call: Call, withDestinations: boolean): Promise<Reading<Notifications | undefined>> {
  const { data, ...gaps } = await gather({
    targets: attempt({}, async () => listOf((await call.get('/cluster/notifications/targets', {})).data, 'notification targets')),
    matchers: attempt({}, async () => parseMatchers((await call.get('/cluster/notifications/matchers', {})).data)),
  });
  const { targets, matchers } = data;
  if (targets === undefined || matchers === undefined) return { data: undefined, ...gaps };
  const destinations = withDestinations ? await readDestinations(call) : complete(new Map<string, string>());
  return { data: { targets: parseTargets(targets, destinations.data), matchers }, ...mergeGaps(gaps, destinations) };
}

async function readDestinations(call: Call): Promise<Reading<ReadonlyMap<string, string>>> {
  const readings = await Promise.all(
    TARGET_TYPES.map((kind) =>
      attempt({}, async () => {
        try {
          return parseDestinations((await call.get(`/cluster/notifications/endpoints/${kind}`, {})).data);
        } catch (thrown) {
          // Older releases have no webhook targets, so don't report this error as missing data.
          if (toApiError(thrown).kind === 'unsupported-by-this-release') return undefined;
          throw thrown;
        }
      }),
    ),
  );
  return withGaps(new Map(readings.flatMap(({ data = [] }) => [...data])), ...readings);
}

/** Maps a target's name to its destination. */
export function parseDestinations(data: unknown): ReadonlyMap<string, string> {
  return new Map(
    listOf(data, 'notification endpoints').flatMap((row) => {
      const name = cleaned(row['name']);
      const receivers = [...cleanedList(row['mailto']), ...cleanedList(row['mailto-user'])];
      const parts = [
        cleaned(row['server']),
        cleaned(row['url']),
        receivers.length === 0 ? undefined : `to ${receivers.join(', ')}`,
      ];
      const destination = parts.filter((part) => part !== undefined).join(' ');
      return name === undefined || destination === '' ? [] : [[name, destination] as const];
    }),
  );
}

export function parseTargets(data: unknown, destinations: ReadonlyMap<string, string>) {
  return namedRows(listOf(data, 'notification targets'), 'name', (name, row) => ({
    name,
    /** The target type: `sendmail`, `smtp`, `gotify` or `webhook`. */
    type: cleaned(row['type']) ?? 'unknown',
    enabled: boolOf(row['disable']) !== true,
    comment: commentOf(row['comment']),
    /** The server, recipients or URL host; undefined if not read. Never contains secrets. */
    destination: destinations.get(name),
  }));
}

export function parseMatchers(data: unknown) {
  return namedRows(listOf(data, 'notification matchers'), 'name', (name, row) => ({
    name,
    enabled: boolOf(row['disable']) !== true,
    targets: cleanedList(row['target']),
    when: parseMatcherExpression(row),
    comment: commentOf(row['comment']),
  }));
}
