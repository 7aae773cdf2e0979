/** Serves the journals that were recorded as files. Tabs separate a line's time, priority, unit, `program[pid]` and message. */
import { lineOf, readerOutput } from 'fake-proxmox/handlers/journal-reader.ts';
import type { JournalEntry } from 'fake-proxmox/world/area-types.ts';
import { hasDataFile, type Recording, type RecordingSet, readDataFile } from './recording-set.ts';
import type { ReplayRequest } from './replay-lists.ts';

interface Entry extends JournalEntry {
  readonly unit: string;
}

const loaded = new Map<string, readonly Entry[]>();

function journalOf({ role }: RecordingSet, node: string): readonly Entry[] | undefined {
  const name = `${role}-journal-${node}.txt`;
  if (!loaded.has(name) && hasDataFile(name)) loaded.set(name, parse(readDataFile(name)));
  return loaded.get(name);
}

function parse(file: string): Entry[] {
  return file.split(/^-- Boot \w+ --$/m).flatMap((boot) => {
    const lines = boot.split('\n').filter((line) => line !== '');
    return lines.map((line, index) => {
      const [time, priority, unit, who = '', ...message] = line.split('\t');
      const [, program = '', pid] = /^(.*?)(?:\[(\d+)\])?$/.exec(who) ?? [];
      return {
        time: Number(time),
        priority: Number(priority),
        unit: unit || program,
        program,
        pid: pid === undefined ? undefined : Number(pid),
        text: message.join('\t'),
        isFirstOfBoot: index === 0,
      };
    });
  });
}

export function journalFromFile(set: RecordingSet, { path, query, params: { node = '' } }: ReplayRequest): Recording | undefined {
  const entries = journalOf(set, node);
  return entries && { path, params: query, status: 200, reason: 'OK', body: readerOutput(entries, node, query) };
}

/** All of these nodes were in Berlin, in winter. */
const epochOf = (localTime: string): number => Date.parse(`${localTime} +0100`) / 1000;

export function syslogFromFile(set: RecordingSet, { path, query, params: { node = '' } }: ReplayRequest): Recording | undefined {
  const { since, until, service, start = 0, limit = 50 } = query;
  const lines = journalOf(set, node)
    ?.filter(({ time }) => since === undefined || time >= epochOf(since))
    .filter(({ time }) => until === undefined || time <= epochOf(until))
    .filter(({ unit }) => service === undefined || unit === service.replace(/\.service$/, ''))
    .map((entry, index) => ({ n: index + 1, t: lineOf(entry, node) }));
  if (lines === undefined) return undefined;
  const data = lines.slice(Number(start), Number(start) + Number(limit));
  return { path, params: query, status: 200, reason: 'OK', body: { data, total: lines.length } };
}
