import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { leaks, logSamples } from '../../support/log-samples.ts';
import { journalMessages, redactPve } from '../../support/redact-pve.ts';

/**
 * Counts how many secrets in free text are redacted, and how many ordinary words are redacted by mistake. The files contain notes
 * and log lines, separated by blank lines, with made-up secrets marked `⟪x⟫`.
 *
 * Patterns are tuned on `tuned.txt`. `held-out.txt` represents unseen input: add to it, but never change a pattern because of one
 * of its lines.
 */
function measure(file: string): {
  readonly figures: string;
  /** Number of entries whose redactions don't exactly match the marked secrets. */
  readonly inexact: number;
  readonly faults: readonly string[];
} {
  const entries = readFileSync(new URL(`../../corpus/${file}`, import.meta.url), 'utf8')
    .trim()
    .split(/\n{2,}/);
  const faults: string[] = [];
  let secrets = 0;
  let hidden = 0;
  let hurt = 0;
  let inexact = 0;
  for (const entry of entries) {
    const answer = redactPve('/nodes/{node}/qemu/{vmid}/config', { data: { description: entry.replace(/[⟪⟫]/g, '') } });
    const shown = JSON.stringify(answer.value);
    if (shown !== JSON.stringify({ data: { description: entry.replace(/⟪.*?⟫/g, '[redacted]') } })) inexact += 1;
    const around = JSON.stringify(entry.replace(/⟪.*?⟫/g, ' '));
    const marked = [...entry.matchAll(/⟪(.*?)⟫/g)].map(([, secret = '']) => JSON.stringify(secret).slice(1, -1));
    const readable = marked.filter((secret) => shown.split(secret).length > around.split(secret).length);
    // It is acceptable to redact text that is attached to a secret without a space.
    const lost = entry
      .replace(/\S*⟪.*?⟫\S*/g, ' ')
      .split(/\s+/)
      .filter((word) => !shown.includes(JSON.stringify(word).slice(1, -1)));
    secrets += marked.length;
    hidden += marked.length - readable.length;
    hurt += lost.length;
    if (readable.length + lost.length > 0) faults.push(`${[...readable, ...lost].join(' ')} in ${shown}`);
  }
  return {
    inexact,
    figures: `${hidden} of ${secrets} secrets hidden; ${hurt || 'no'} ordinary word hidden by mistake in ${entries.length} samples`,
    faults,
  };
}

const SECURITY = readFileSync(new URL('../../../SECURITY.md', import.meta.url), 'utf8').replace(/\s+/g, ' ');

it('keeps its redaction rate on the tuning corpus', () => {
  const { figures, inexact, faults } = measure('tuned.txt');
  expect(figures, faults.join('\n')).toBe('91 of 99 secrets hidden; no ordinary word hidden by mistake in 200 samples');
  expect(inexact).toBeLessThanOrEqual(7);
});

it('matches the redaction rate in SECURITY.md on the held-out corpus', () => {
  const { figures, inexact } = measure('held-out.txt');
  expect(SECURITY, figures).toContain(figures);
  expect(inexact).toBeLessThanOrEqual(8);
});

const JOURNAL_HEAD = /^\w{3} [ \d]\d [\d:]{8} \S+ .*?: /;

/** The same for lines of a task's log. Here, too, no pattern is changed because of a line in the held-out file. */
function measureLog(file: string): { readonly figures: string; readonly faults: readonly string[] } {
  const samples = logSamples(new URL(`../../corpus/${file}`, import.meta.url), 1);
  // A cursor has no message, and is passed on as it is.
  const shownAs = (line: string): string => journalMessages([line])[0] ?? line;
  const secret = samples.filter(({ secrets }) => secrets.length > 0);
  const harmless = samples.filter(({ secrets }) => secrets.length === 0);
  const leaked = secret.filter((sample) => sample.secrets.some((one) => leaks(one, sample, shownAs(sample.line))));
  const changed = harmless.filter(({ line }) => shownAs(line) !== line.replace(JOURNAL_HEAD, ''));
  return {
    figures: `${secret.length - leaked.length} of ${secret.length} lines had their secrets hidden; ${changed.length} of ${harmless.length} harmless lines had a value hidden`,
    faults: [...leaked, ...changed].map(({ line }) => shownAs(line)),
  };
}

it('keeps its redaction rate on the tuning logs', () => {
  const { figures, faults } = measureLog('logs-tuned.txt');
  expect(figures, faults.join('\n')).toBe(
    '370 of 371 lines had their secrets hidden; 1 of 231 harmless lines had a value hidden',
  );
});

it('matches the redaction rate in SECURITY.md on the held-out logs', () => {
  const { figures } = measureLog('logs-held-out.txt');
  expect(SECURITY, figures).toContain(figures);
});
