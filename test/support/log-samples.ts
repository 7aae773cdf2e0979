/**
 * Reads a file of made-up log lines. `# kind` begins a group, `⟪x⟫` marks a secret, and `{hex:32}` stands for random characters, so
 * that the file holds nothing that looks like a real token and each seed gives other values.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';

const DIGITS = '0123456789';
const LOWER = 'abcdefghijklmnopqrstuvwxyz';
const UPPER = LOWER.toUpperCase();

const ALPHABETS: Readonly<Record<string, string>> = {
  num: DIGITS,
  hex: `${DIGITS}abcdef`,
  HEX: `${DIGITS}ABCDEF`,
  lc: DIGITS + LOWER,
  uc: DIGITS + UPPER,
  b32: `${UPPER}234567`,
  b62: DIGITS + LOWER + UPPER,
  b64: `${DIGITS}${LOWER}${UPPER}+/`,
  url: `${DIGITS}${LOWER}${UPPER}-_`,
};

const UUID = '{hex:8}-{hex:4}-4{hex:3}-a{hex:3}-{hex:12}';

/** Replaces the placeholders. The same text and seed always give the same result. */
export function filled(template: string, seed: number): string {
  return template
    .replaceAll('{uuid}', UUID)
    .replaceAll('{UUID}', UUID.replaceAll('hex', 'HEX').replace('a{', 'A{'))
    .replaceAll('{fp}', Array.from({ length: 32 }, () => '{hex:2}').join(':'))
    .replace(/\{(\w+):(\d+)\}/g, (whole, name: string, length: string, at: number) => {
      const alphabet = ALPHABETS[name];
      if (alphabet === undefined) return whole;
      const bytes = createHash('shake256', { outputLength: Number(length) })
        .update(`${seed} ${at} ${template}`)
        .digest();
      return [...bytes].map((byte) => alphabet[byte % alphabet.length]).join('');
    });
}

export interface LogSample {
  readonly kind: string;
  readonly line: string;
  readonly secrets: readonly string[];
  /** The line without its secrets. */
  readonly around: string;
}

export function logSamples(file: string | URL, seed: number): readonly LogSample[] {
  const samples: LogSample[] = [];
  let kind = '';
  for (const template of readFileSync(file, 'utf8').trimEnd().split('\n')) {
    if (template.startsWith('# ')) {
      kind = template.slice(2);
      continue;
    }
    const marked = filled(template, seed);
    const secrets = [...marked.matchAll(/⟪(.*?)⟫/g)].map(([, secret = '']) => secret);
    samples.push({ kind, line: marked.replace(/[⟪⟫]/g, ''), secrets, around: marked.replace(/⟪.*?⟫/g, '\n') });
  }
  return samples;
}

const PIECE = 8;

/** Whether 8 characters in a row of the secret are shown, other than those that the rest of the line has too. */
export function leaks(secret: string, { around }: LogSample, shown: string): boolean {
  const size = Math.min(PIECE, secret.length);
  const pieces = Array.from({ length: secret.length - size + 1 }, (_, at) => secret.slice(at, at + size));
  return pieces.some((piece) => shown.includes(piece) && !around.includes(piece));
}
