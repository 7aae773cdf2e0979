import type { ValueProblem } from './parsed.ts';
import { withoutUuids } from './quoted.ts';

/**
 * An invalid setting. `variable` is its name as the user supplied it (`PROXMOX_URL`, `--toolsets`, `clusters.main.urls[0]`), and
 * `accepts` describes the valid values. UUIDs are removed from all messages, because token secrets are UUIDs.
 */
export class ConfigError extends Error {
  override readonly name = 'ConfigError';
  readonly kind = 'config';
  readonly variable: string;
  readonly accepts: string;

  constructor(variable: string, fault: ValueProblem) {
    super(withoutUuids(`${variable}${fault.hasSubject === true ? ':' : ''} ${fault.what}; use ${fault.accepts}`));
    this.variable = withoutUuids(variable);
    this.accepts = withoutUuids(fault.accepts);
  }
}

/** All configuration errors, reported together. */
export class ConfigErrors extends Error {
  override readonly name = 'ConfigErrors';
  readonly kind = 'config';
  readonly problems: readonly ConfigError[];

  /** @param unlisted the number of further problems, which are only counted */
  constructor(problems: readonly ConfigError[], unlisted = 0) {
    const count = problems.length + unlisted;
    const headline = count === 1 ? 'The configuration has a problem:' : `The configuration has ${count} problems:`;
    const unlistedLines = unlisted === 0 ? [] : [`- and ${unlisted} more`];
    super([headline, ...problems.map((problem) => `- ${problem.message}`), ...unlistedLines].join('\n'));
    this.problems = problems;
  }
}

/**
 * Builds the error for a well-formed setting that can't be used, such as a file that can't be opened or an address that is already
 * in use.
 */
export function unusableSettingError(flag: string, thrown: unknown, accepts: string): ConfigErrors {
  const code = thrown instanceof Error && 'code' in thrown ? ` (${String(thrown.code)})` : '';
  return settingError(flag, { what: `can't be used${code}`, accepts });
}

/** The error for a single setting, where no others are checked along with it. */
export function settingError(name: string, fault: ValueProblem): ConfigErrors {
  return new ConfigErrors([new ConfigError(name, fault)]);
}
