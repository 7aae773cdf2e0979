/** Keeps the options with which the kernel was started. They are settings of drivers, not the arguments of a command. */

import { mayNameSecret } from '../redact/text/log-names.ts';

/** The kernel passes these on to the programs that boot, which can take a log-in or a command from them. */
const FOR_PROGRAMS = /^(?:rd\.|systemd\.(?:set|run)|netroot|iscsi|cifs|ds=|[A-Z_]+=(?<!BOOT_IMAGE=))|[@"']|:\/\//;
const FLAG = /^(?:r[ow]|quiet|splash|single|debug|irqpoll|threadirqs|no\w+|\w+\.\w+)$/;

/** Matches one option. Spaces inside quotes belong to it. */
const OPTION = /(?:"[^"]*"?|\S)+/g;

/** @param options already redacted */
export function quotableBootOptions(options: string): string {
  return options.replace(OPTION, (option) => {
    const name = /^[\w.-]+=/.exec(option)?.[0];
    if (name === undefined) return FLAG.test(option) ? option : '…';
    return FOR_PROGRAMS.test(option) || mayNameSecret(name) ? `${name}…` : option;
  });
}
