/** T22 (test/field-faults.md): times are shown in UTC, in ISO format. Answers must never show epoch seconds or local time. */
import { sectionKey } from '../../../src/answer/structured-shape.ts';
import type { Seen } from './seen.ts';

/** A time between 2017 and 2033, in seconds or milliseconds since the epoch. */
const EPOCH = /(?<![\d.:@-])1[5-9]\d{8}(?:\d{3})?(?![\d.])/;
const LOCAL = /\d{4}-\d\d-\d\d[T ]\d\d:\d\d(?::\d\d)?(?:\.\d+)?(?![\d:.]|Z)/;
const UTC = /^\d{4}-\d\d-\d\dT\d\d:\d\d(?::\d\d)?Z$/;

export function wrongTimes(seen: Seen): string[] {
  const { text, structured } = seen.outcome;
  // With raw=true, a configuration has Proxmox's own values, and so its times.
  const ours = ownWords(seen.args['raw'] ? text.replace(/(?:[cr]time=|snaptime\W+(?:value\W+)?)\d+/g, '') : text);
  // Look for local times in text output only. Text quoted from Proxmox may contain them, and in structured output it can't be told
  // apart from our own text.
  const found = (structured === undefined ? [EPOCH, LOCAL] : [EPOCH]).flatMap((pattern) => pattern.exec(ours) ?? []);
  return [...found.map((time) => `shows the time ${time}`), ...oddCells(seen)];
}

/** Removes <upstream-text> blocks, the note on the nodes' clocks, and ids and cursors, whose digits may look like a time. */
function ownWords(text: string): string {
  return text
    .replace(/<(upstream-text-\w+)>[\s\S]*?<\/\1>/g, '')
    .replace(/^Note: On the nodes \(.*/m, '')
    .replace(/UPID:\S+|\b[0-9a-f]{16,}\b|"?cursor"?[=:]\s*"[^"]*"/g, '');
}

/** Finds cells in time columns that aren't in UTC. */
function oddCells({ tool, outcome: { structured } }: Seen): string[] {
  return Object.entries(tool.output).flatMap(([name, section]) => {
    if (section.form !== 'table' && section.form !== 'record') return [];
    const columns = Object.keys(section.columns).filter((column) => section.columns[column]?.kind === 'time');
    const rows = [structured?.[sectionKey(name)]].flat();
    return rows.flatMap((row) =>
      columns.flatMap((column) => {
        const value = typeof row === 'object' && row !== null ? new Map(Object.entries(row)).get(column) : undefined;
        return value === undefined || UTC.test(String(value)) ? [] : [`${name}.${column} is ${value}`];
      }),
    );
  });
}
