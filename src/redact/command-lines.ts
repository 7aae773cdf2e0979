import { isHarmless } from './harmless.ts';
import { type Candidate, hideAfterPrefix } from './hide.ts';
import type { Scrubbed } from './marker.ts';
import { isSecretName } from './secret-names.ts';

/** Redacts passwords in command lines, whether they were pasted into notes or logged (by `sudo`, for example). */

/** Matches `--password x` and `-cipassword x`. `scrubNamedValues` handles `--password=x`. */
const LONG_OPTION = /((?<!\S)--?[A-Za-z][\w-]{1,60}[ \t]+["']?)((?!-)[^\s"']+)/g;

/** Programs that take a password in a short option, each with the pattern that precedes the password. */
const PROGRAMS: readonly (readonly [string, string])[] = [
  ['ipmitool|ipmiutil|zip|unzip|sqlcmd|mosquitto_(?:pub|sub|rr)', '-P[ =]?'],
  ['racadm|sshpass|(?:docker|podman|helm)(?: registry)? login|mongo\\w*|rdesktop|ipmi(?:power|-\\w+)', '-p[ =]?'],
  ['mysql\\w*|mariadb\\S*|7z\\w?|rar|unrar', '-p'],
  ['ldap(?:search|add|modify|delete|passwd|whoami)', '-w[ =]?'],
  ['redis-cli', '-a[ =]?'],
  ['snmp(?:get|walk|bulkwalk|bulkget|set|table|status|trap)', '-[cAX][ =]?'],
  ['openssl', '(?:-[kK]|-pass(?:in|out)?) (?:pass:)?'],
  ['smbclient|rpcclient|smbget|net|mount\\.cifs', '(?:-U ?|--user=)["\']?[^\\s%"\']{1,128}%'],
  ['curl|wget', '(?:-u|--user|-U|--proxy-user)[ =]?["\']?[^\\s:"\']{1,128}:'],
  ['lftp', '-u ?[^\\s,]{1,64},'],
  ['xfreerdp\\d?|wlfreerdp', '/p:'],
  ['htpasswd', '-\\w*b\\w* (?:-\\w+ )*\\S+ \\S+ '],
  ['net', '(?:use (?:[A-Z]: )?\\\\\\\\\\S+|user [\\w.-]+) (?!/)'],
];

/** Matches the remainder of a shell command, up to a newline or an unquoted `|`, `;` or `&`. */
const ONE_COMMAND = '(?:"[^"\\n]*"|\'[^\'\\n]*\'|[^\\n|;&"\']){0,2000}';

const COMMANDS = PROGRAMS.map(([program, lead]) => ({
  command: new RegExp(`(?<![\\w-])(?:${program})(?:\\.exe)?(?=\\s)${ONE_COMMAND}`, 'g'),
  password: new RegExp(`(\\s${lead}["']?)([^\\s"']+)`, 'g'),
}));
const ANY_PROGRAM = new RegExp(`(?<![\\w-])(?:${PROGRAMS.map(([program]) => program).join('|')})(?:\\.exe)?\\s`);

/** Matches passwords piped to a command: `echo root:x | chpasswd`, `echo x | passwd --stdin root`. */
const PIPED =
  /((?:["']?\b[\w.-]{1,32}:|\becho (?:-n )?)["']?)([^\s"':|]+)(?=["']?\s*\|\s*(?:sudo\s+)?(?:chpasswd|passwd --stdin|\w+ login\b[^\n|]*--password-stdin))/g;

export function scrubCommandLines(text: string): Scrubbed {
  const isPassword = ({ value }: Candidate): boolean => !isHarmless(value);
  const options = hideAfterPrefix(
    text,
    LONG_OPTION,
    ({ value, rest, before }) => isSecretName(before.replace(/^-+|[\s"']+$/g, '')) && !isHarmless(value, rest),
  );
  const piped = hideAfterPrefix(options.text, PIPED, isPassword);
  let redacted = options.redacted + piped.redacted;
  if (!ANY_PROGRAM.test(piped.text)) return { text: piped.text, redacted };
  let out = piped.text;
  for (const { command, password } of COMMANDS) {
    out = out.replace(command, (line) => {
      const result = hideAfterPrefix(line, password, isPassword);
      redacted += result.redacted;
      return result.text;
    });
  }
  return { text: out, redacted };
}
