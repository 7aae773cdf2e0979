import { expect, test } from 'vitest';
import { filled } from '../../../test/support/log-samples.ts';
import { journalMessages, redactPve } from '../../../test/support/redact-pve.ts';
import { redaction as backupServer } from '../../pbs/api/redaction-rules.ts';
import { redactResponse } from '../redact-response.ts';

const marker = (word: string) => `-----${word} PRIVATE KEY-----`;
const bodyOf = (width: number) => [...[1, 2, 3, 4].map((seed) => filled(`{b64:${width}}`, seed)), 'k3Vq9w=='];

const rows = (lines: readonly string[]) => ({ data: lines.map((t, n) => ({ n, t })) });

const LOGS: Readonly<Record<string, (lines: readonly string[]) => unknown>> = {
  'a task': (lines) => redactPve('/nodes/{node}/tasks/{upid}/log', rows(lines)).value,
  "a backup's hook": (lines) => redactPve('/nodes/{node}/tasks/{upid}/log', rows(lines.map((line) => `INFO: ${line}`))).value,
  'the journal, among other lines': (lines) =>
    redactPve('/nodes/{node}/journal', {
      data: lines.flatMap((line, at) => [
        `Nov 30 02:00:01 pve1 renew.sh[77]: ${line}`,
        ...(at === 2 ? ['kernel: eno1 is up'] : []),
      ]),
    }).value,
  'a backup server': (lines) =>
    redactResponse(
      backupServer,
      '/nodes/localhost/tasks/{upid}/log',
      rows(lines.map((line) => `2026-11-30T02:00:01+01:00: ${line}`)),
    ).value,
  'quoted source': (lines) => redactPve('/nodes/{node}/ceph/log', rows(lines.map((line) => `app[9]:   "${line}\\n" +`))).value,
};

test.each(Object.entries(LOGS))('no line of a key is shown from %s, wherever the read begins and ends', (_, read) => {
  for (const body of [64, 70, 76].map(bodyOf)) {
    const log = [marker('BEGIN'), ...body, marker('END')];
    for (let from = 0; from < log.length; from += 1) {
      // The short last line can't be told without a neighbour.
      for (let to = from + (from === body.length ? 2 : 1); to <= log.length; to += 1) {
        const shown = JSON.stringify(read(log.slice(from, to)));
        const readable = body.filter((line) => shown.includes(line.slice(0, 8)) || shown.includes(line.slice(-8)));
        expect(readable, `lines ${from} to ${to}`).toEqual([]);
      }
    }
  }
});

test('narrow lines are hidden after BEGIN, and before END', () => {
  const body = ['MIIEvQIBADAN', 'Bgk2hkiG9w0B', 'q8Zx'];
  for (const log of [
    [marker('BEGIN'), ...body.slice(0, 2)],
    [...body.slice(1), marker('END')],
  ]) {
    expect(journalMessages(log)).toEqual(log.map(() => '[redacted]'));
  }
});

test("a logged BEGIN or END line doesn't blank the lines around it", () => {
  const others = [
    'kernel: I/O error, dev sda',
    'status: stopped',
    `chunk: ${filled('{hex:64}', 1)} is missing`,
    'TASK ERROR: job errors',
  ];
  const data = journalMessages([marker('BEGIN'), ...others, marker('END')]);
  expect(data).toEqual(['[redacted]', ...others, '[redacted]']);
});
