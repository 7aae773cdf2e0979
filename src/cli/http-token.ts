/** `mcp-proxmox http-token`: creates a bearer token with which a caller authenticates to `serve --http`. */

import { createHash, randomBytes } from 'node:crypto';
import { selectToolsets } from '../config/toolsets.ts';
import { CALLER_NAME, parseExpiryTime } from '../server/http/auth-file.ts';
import { systemClock } from '../util/time/clock.ts';
import { splitNames } from '../util/words/split-names.ts';
import { EXIT, type ExitCode } from './exit-codes.ts';
import { parseEndTime } from './typed-end.ts';

export interface HttpTokenFlags {
  readonly clusters?: string;
  readonly toolsets?: string;
  readonly expires?: string;
}

/** Makes tokens easy to recognise, for people and for secret scanners. */
const PREFIX = 'mcpx_';
const SECRET_BYTES = 32;

/** Generates a token and its --auth-file entry, or returns an error message if the name or flags are invalid. */
export function makeHttpToken(
  name: string,
  flags: HttpTokenFlags,
  now: number,
): { readonly token: string; readonly entry: Readonly<Record<string, unknown>> } | { readonly wrong: string } {
  if (!CALLER_NAME.test(name)) return { wrong: 'the name is not valid; use ASCII letters, digits and @ . _ + -, at most 64' };
  const clusters = flags.clusters === undefined ? undefined : splitNames(flags.clusters);
  if (clusters?.some((cluster) => cluster === '')) return { wrong: '--clusters has an empty entry' };
  const toolsets = flags.toolsets === undefined ? undefined : splitNames(flags.toolsets.toLowerCase());
  const fault = toolsets && selectToolsets(toolsets).fault;
  if (fault !== undefined) return { wrong: `--toolsets ${fault.what}; use ${fault.accepts}` };
  const expiry = flags.expires === undefined ? undefined : parseExpiry(flags.expires, now);
  if (expiry !== undefined && 'wrong' in expiry) return { wrong: `--expires: ${expiry.wrong}` };
  const token = PREFIX + randomBytes(SECRET_BYTES).toString('base64url');
  return {
    token,
    entry: {
      name,
      sha256: createHash('sha256').update(token).digest('hex'),
      ...(clusters === undefined ? {} : { clusters }),
      ...(toolsets === undefined ? {} : { toolsets }),
      ...(expiry === undefined ? {} : { expires: new Date(expiry.ms).toISOString() }),
    },
  };
}

/** Parses `--expires`: a date, a period such as `90d`, or a date with a time of day, as in the --auth-file. */
function parseExpiry(typed: string, now: number): ReturnType<typeof parseEndTime> {
  // Only a text with a time of day goes to the auth file's parser, which would turn 30 February into 2 March.
  const hasTimeOfDay = typed.includes('T');
  if (hasTimeOfDay) {
    const ms = parseExpiryTime(typed);
    if (!Number.isNaN(ms)) return { ms };
  }
  return parseEndTime(typed, now);
}

/** Prints a new token and its auth file entry. The entry contains only the hash, so the token can't be shown again. */
export function runHttpToken(name: string, flags: HttpTokenFlags): ExitCode {
  const result = makeHttpToken(name, flags, systemClock.now());
  if ('wrong' in result) {
    process.stderr.write(`mcp-proxmox: ${result.wrong}\n`);
    return EXIT.usage;
  }
  process.stdout.write(
    [
      `Token for ${name}, shown only once (the client sends it as "Authorization: Bearer ..."):`,
      '',
      `  ${result.token}`,
      '',
      'Add this to the "callers" list in the --auth-file:',
      '',
      `  ${JSON.stringify(result.entry)}`,
      '',
    ].join('\n'),
  );
  return EXIT.ok;
}
