/**
 * Decides which figures are drawn red or amber. Only the open findings of the health check do that: the view has no
 * thresholds.
 */
import type { Gauge } from '../findings/check.ts';
import { type Answer, healthRows, rows, text, texts } from './answers.ts';

/**
 * The CSS class for a critical finding or a warning. A mark without a class is grey, which means harmless. Only a complete health
 * check can show that, so without one, a backup that has no alarm is `unrated`.
 */
export type Level = 'bad' | 'warn' | 'unrated' | undefined;

/**
 * Returns the colour of one figure of an object.
 *
 * @param gauge the figure, such as `memory`, or `any` for the object as a whole
 * @param on a finding's name for the object, or a vmid
 * @param fault a part of the object, such as `scsi1`
 */
export type Alarms = (gauge: Gauge | 'any', on: unknown, fault?: unknown) => Level;

export const WORST_FIRST: readonly Level[] = ['bad', 'warn', 'unrated', undefined];

/** By severity. */
const LEVELS: ReadonlyMap<unknown, Level> = new Map([
  ['critical', 'bad'],
  ['warning', 'warn'],
]);

export function worstLevel(levels: readonly Level[]): Level {
  return WORST_FIRST.find((level) => levels.includes(level));
}

export function isAlarm(level: Level): boolean {
  return level === 'bad' || level === 'warn';
}

/** Whether the health check has answered, and lacked nothing but what a healthy cluster lacks too. */
export function isHealthComplete(health: Answer | undefined): boolean {
  return (
    health !== undefined &&
    healthRows(health, 'unseen').every((row) => row.spared !== 'guests' && (row.by_design === true || row.spared === 'nodes'))
  );
}

/** Adds the colour to a tag with classes, such as `i.swatch`. */
export function withLevel(tag: string, level: Level): string {
  return level === undefined ? tag : `${tag}.${level}`;
}

export function createAlarmLookup(health: Answer | undefined): Alarms {
  const keyOf = (gauge: unknown, on: unknown, fault?: unknown): string => [gauge, on, fault].join('\n');
  const levelByKey = new Map<string, Level>();
  for (const row of rows(health, 'details')) {
    const gauge = text(row, 'gauge');
    const objects = [text(row, 'on'), ...texts(row, 'vmids')];
    // File each finding under all three forms of question: about the whole object, about one figure, and about that figure
    // of one part.
    const keys = objects.flatMap((on) => [keyOf('any', on), keyOf(gauge, on), keyOf(gauge, on, text(row, 'fault'))]);
    for (const key of keys) levelByKey.set(key, worstLevel([levelByKey.get(key), LEVELS.get(row['severity'])]));
  }
  const backupWithoutAlarm = isHealthComplete(health) ? undefined : 'unrated';
  return (gauge, on, fault) => levelByKey.get(keyOf(gauge, on, fault)) ?? (gauge === 'backup' ? backupWithoutAlarm : undefined);
}
