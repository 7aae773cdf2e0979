/** Decides how much of the kernel's command line can be quoted. Most of it can: the options are settings of drivers. */

import { mayNameSecret } from '../redact/text/log-names.ts';

/** Options that the kernel passes on to early programs, which can take a log-in or a command from them: `rd.*`, `ds=`, URLs. */
const FOR_PROGRAMS = /^(?:rd\.|systemd\.(?:set|run)|netroot|iscsi|cifs|ds=|[A-Z_]+=(?<!BOOT_IMAGE=))|[@"']|:\/\//;
/** Known options without a value. */
const FLAG = /^(?:r[ow]|quiet|splash|single|debug|irqpoll|threadirqs|no\w+|\w+\.\w+)$/;

/** Matches one option. Spaces inside quotes belong to it. */
const OPTION = /(?:"[^"]*"?|\S)+/g;

/**
 * Replaces unknown bare words, and values that may hold a secret, with `…`.
 *
 * @param options already redacted
 */
export function quotableBootOptions(options: string): string {
  return options.replace(OPTION, (option) => {
    const name = /^[\w.-]+=/.exec(option)?.[0];
    if (name === undefined) return FLAG.test(option) ? option : '…';
    return FOR_PROGRAMS.test(option) || mayNameSecret(name) ? `${name}…` : option;
  });
}
