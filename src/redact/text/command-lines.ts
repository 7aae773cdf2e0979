import { isSecretName } from '../fields/secret-names.ts';
import { applyScrubbers, type Candidate, hideAfterPrefix } from '../hide.ts';
import type { Scrubbed } from '../marker.ts';
import { REST_OF_ARGUMENT } from '../shell-words.ts';
import { isHarmless } from './harmless.ts';

/** Redacts passwords in command lines, whether they were pasted into notes or logged (by `sudo`, for example). */

/** Matches `--password x` and `-cipassword x`. `scrubNamedValues` handles `--password=x`. */
const LONG_OPTION = new RegExp(String.raw`((?<!\S)--?[A-Za-z][\w-]{1,60}[ \t]+["']?)(?!-)(${REST_OF_ARGUMENT})`, 'g');

/** Programs that take a password in a short option, each with the pattern that precedes the password. */
const PROGRAMS: readonly (readonly [string, string])[] = [
  ['ipmitool|ipmiutil|zip|unzip|sqlcmd|mosquitto_(?:pub|sub|rr)', '-P[ =]?'],
  [
    'racadm|sshpass|useradd|usermod|upscmd|upsrw|kopia|pihole|(?:docker|podman|helm)(?: registry)? login|mongo\\w*|rdesktop|ipmi(?:power|-\\w+)',
    '-p[ =]?',
  ],
  ['mysql\\w*|mariadb[\\w-]*|7z\\w?|rar|unrar', '-p'],
  ['ldap(?:search|add|modify|delete|passwd|whoami)', '-w[ =]?'],
  ['redis-cli', '-a[ =]?'],
  ['snmp(?:get|walk|bulkwalk|bulkget|set|table|status|trap)', '-[cAX][ =]?'],
  ['openssl', '(?:-[kK]|-pass(?:in|out)?) (?:pass:)?'],
  [
    'smb\\w+|rpcclient|net|winexe|samba-tool|mount(?:\\.cifs)?',
    '(?:-U ?|--user[ =]|(?:\\S{0,200},)?user(?:name)?=)["\']?[^\\s%"\']{1,128}%',
  ],
  ['curl|wget', '(?:-u|--user|-U|--proxy-user)[ =]?["\']?[^\\s:"\']{1,128}:'],
  ['lftp', '-u ?[^\\s,]{1,64},'],
  ['xfreerdp\\d?|wlfreerdp', '/p:'],
  ['smbclient', '(?://|\\\\)\\S+ (?!-)'],
  ['ssh-keygen', '-[NP] ?'],
  ['sendemail|sendEmail|swaks', '-(?:xp|ap) '],
  ['runitor', '--?uuid[ =]'],
  ['nsupdate|dig', '-y ?(?:[\\w.-]+:){1,2}'],
  ['iscsiadm', '(?:-v|--value)[ =](?=\\S+ (?:-n|--name)[ =]\\S*password)'],
  ['pveum', '--?keys[ =]'],
  ['htpasswd', '-\\w*b\\w* (?:-\\w+ )*\\S+ \\S+ '],
  ['net', '(?:use (?:[A-Z]: )?\\\\\\\\\\S+|user [\\w.-]+) (?!/)'],
];

/** Commands that take a password as a plain argument, each up to that argument. */
const POSITIONAL = new RegExp(
  `((?<![\\w-])(?:${[
    'user set password \\d+',
    '(?:set_password|change) (?:vnc|spice)(?: password)?',
    'wpa_passphrase (?:"[^"]{1,32}"|\\S{1,32})',
    'rclone obscure',
    'mc (?:alias set|config host add)(?: \\S{1,200}){3}',
    '(?:ac-user-create|ac-user-set-password|set-login-credentials|samba-tool user (?:create|add)|rabbitmqctl (?:add_user|change_password)) \\S{1,64}',
    '(?:incoming|outgoing|Incoming|Outgoing)[Uu]ser \\S{1,64}',
    'IDENTIFIED (?:WITH \\w{1,32} )?BY',
  ].join('|')}) ["']?)(?!-)(${REST_OF_ARGUMENT})`,
  'g',
);

/** Matches the remainder of a shell command, up to a newline or an unquoted `|`, `;` or `&`. */
const REST_OF_COMMAND = '(?:"[^"\\n]*"|\'[^\'\\n]*\'|[^\\n|;&"\']){0,2000}';

/** For each program, a pattern that finds its command line, and one that finds the password in that line. */
const COMMANDS = PROGRAMS.map(([program, beforePassword]) => ({
  command: new RegExp(`(?<![\\w-])(?:${program})(?:\\.exe)?(?=\\s)${REST_OF_COMMAND}`, 'g'),
  password: new RegExp(`(\\s${beforePassword}["']?)(${REST_OF_ARGUMENT})`, 'g'),
}));
const ANY_PROGRAM = new RegExp(`(?<![\\w-])(?:${PROGRAMS.map(([program]) => program).join('|')})(?:\\.exe)?\\s`);

/** Commands that read a password from their input. */
const READS_PASSWORD = String.raw`(?:chpasswd|(?:smb|vnc)?passwd|cryptsetup|kinit|zfs load-key|realm join|sudo -S|(?:gpg2?|\w{1,32} login) [^\n|]{0,200}--pass(?:word|phrase)-(?:stdin|fd))\b`;

/** Matches passwords piped to a command: `echo root:x | chpasswd`, `echo x | passwd --stdin root`. */
const PIPED = new RegExp(
  String.raw`((?:["']?\b[\w.-]{1,32}:|\b(?:echo(?: -[ne]+)?|printf(?: ["']?%s\S{0,3})?) )["']?)([^\s"':|]+)(?=["']?\s{0,8}\|\s{0,8}(?:sudo\s)?${READS_PASSWORD})`,
  'g',
);
/** Matches `chpasswd <<< root:x`. */
const HERE_STRING = new RegExp(String.raw`(\b${READS_PASSWORD}[^\n|<]{0,100}<<< ?["']?(?:[\w.-]{1,32}:)?)([^\s"']+)`, 'g');

function isSecretOption({ value, rest, before }: Candidate): boolean {
  const option = before.replace(/["']$/, '').trim();
  // Only four or more digits count as a PIN, because options also pin versions and processors.
  if (option.endsWith('-pin')) return /^\d{4,}$/.test(value);
  return isSecretName(option) && !isHarmless(value, rest);
}

export function scrubCommandLines(text: string): Scrubbed {
  const isPassword = ({ value }: Candidate): boolean => !isHarmless(value);
  const generalResult = applyScrubbers(text, [
    (all) => hideAfterPrefix(all, LONG_OPTION, isSecretOption),
    (all) => hideAfterPrefix(all, POSITIONAL, isPassword),
    (all) => (all.includes('|') ? hideAfterPrefix(all, PIPED, isPassword) : { text: all, redacted: 0 }),
    (all) => (all.includes('<<<') ? hideAfterPrefix(all, HERE_STRING, isPassword) : { text: all, redacted: 0 }),
  ]);
  if (!ANY_PROGRAM.test(generalResult.text)) return generalResult;
  let { redacted } = generalResult;
  let out = generalResult.text;
  for (const { command, password } of COMMANDS) {
    out = out.replace(command, (line) => {
      const result = hideAfterPrefix(line, password, isPassword);
      redacted += result.redacted;
      return result.text;
    });
  }
  return { text: out, redacted };
}
