/**
 * Redacts passwords in command lines, whether they were pasted into notes or logged (by `sudo`, for example). In the
 * examples, `x` is the password. Each pattern for one captures the text before it, and then the password itself.
 */

import { isSecretName } from '../fields/secret-names.ts';
import { applyScrubbers, type Candidate, hideAfterPrefix } from '../hide.ts';
import type { Scrubbed } from '../marker.ts';
import { REST_OF_ARGUMENT } from '../shell-words.ts';
import { isHarmless } from './harmless.ts';
import { scrubPercentLogins } from './percent-logins.ts';

/** Matches `--password x` and `-cipassword x`. `scrubNamedValues` handles `--password=x`. */
const LONG_OPTION = new RegExp(String.raw`((?<!\S)--?[A-Za-z][\w-]{1,60}[ \t]+["']?)(?!-)(${REST_OF_ARGUMENT})`, 'g');

/** Programs that take a password in a way of their own. Both columns are sources of regular expressions. */
const PROGRAMS: readonly (readonly [programs: string, beforePassword: string])[] = [
  ['ipmitool|ipmiutil|zip|unzip|sqlcmd|mosquitto_(?:pub|sub|rr)', '-P[ =]?'],
  [
    'racadm|sshpass|useradd|usermod|upscmd|upsrw|kopia|pihole|(?:docker|podman|helm)(?: registry)? login|mongo\\w*|rdesktop|ipmi(?:power|-\\w+)',
    '-p[ =]?',
  ],
  ['mysql\\w*|mariadb[\\w-]*|7z\\w?|rar|unrar', '-p'], // mysql -px
  ['ldap(?:search|add|modify|delete|passwd|whoami)', '-w[ =]?'],
  ['redis-cli', '-a[ =]?'],
  ['snmp(?:get|walk|bulkwalk|bulkget|set|table|status|trap)', '-[cAX][ =]?'],
  ['openssl', '(?:-[kK]|-pass(?:in|out)?) (?:pass:)?'], // openssl rsa -passin pass:x
  // After these programs, even a login that `scrubPercentLogins` takes for harmless has a password.
  [
    'smb\\w+|rpcclient|net|winexe|samba-tool|mount(?:\\.cifs)?',
    `(?:-U ?|--user[ =]|(?:\\S{0,200},)?user(?:name)?=)["']?[^\\s%"']{1,128}%(?!,|["']?\\[redacted\\])`, // smbclient -U bob.%x
  ],
  ['curl|wget', '(?:-u|--user|-U|--proxy-user)[ =]?["\']?[^\\s:"\']{1,128}:'], // curl -u bob:x
  ['lftp', '-u ?[^\\s,]{1,64},'], // lftp -u bob,x
  ['xfreerdp\\d?|wlfreerdp', '/p:'],
  ['smbclient', '(?://|\\\\)\\S+ (?!-)'], // smbclient //nas/share x
  ['ssh-keygen', '-[NP] ?'],
  ['sendemail|sendEmail|swaks', '-(?:xp|ap) '],
  ['runitor', '--?uuid[ =]'],
  ['nsupdate|dig', '-y ?(?:[\\w.-]+:){1,2}'], // nsupdate -y hmac-sha256:name:x
  ['iscsiadm', '(?:-v|--value)[ =](?=\\S+ (?:-n|--name)[ =]\\S*password)'], // iscsiadm -v x -n node.session.auth.password
  ['pveum', '--?keys[ =]'],
  ['htpasswd', '-\\w*b\\w* (?:-\\w+ )*\\S+ \\S+ '], // htpasswd -b file bob x
  ['net', '(?:use (?:[A-Z]: )?\\\\\\\\\\S+|user [\\w.-]+) (?!/)'], // net use Z: \\nas\share x
];

/** Commands that take a password as a plain argument, each up to that argument. */
const BEFORE_POSITIONAL_PASSWORD = [
  'user set password \\d+', // ipmitool user set password 2 x
  '(?:set_password|change) (?:vnc|spice)(?: password)?', // set_password vnc x
  'wpa_passphrase (?:"[^"]{1,32}"|\\S{1,32})', // wpa_passphrase ssid x
  'rclone obscure',
  'mc (?:alias set|config host add)(?: \\S{1,200}){3}', // mc alias set name url bob x
  '(?:ac-user-create|ac-user-set-password|set-login-credentials|samba-tool user (?:create|add)|rabbitmqctl (?:add_user|change_password)) \\S{1,64}',
  '(?:incoming|outgoing|Incoming|Outgoing)[Uu]ser \\S{1,64}', // IncomingUser bob x
  'IDENTIFIED (?:WITH \\w{1,32} )?BY', // CREATE USER bob IDENTIFIED BY 'x'
].join('|');
const POSITIONAL = new RegExp(`((?<![\\w-])(?:${BEFORE_POSITIONAL_PASSWORD}) ["']?)(?!-)(${REST_OF_ARGUMENT})`, 'g');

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

function isSecretOption({ value, restOfLine, before }: Candidate): boolean {
  const option = before.replace(/["']$/, '').trim();
  // Only four or more digits count as a PIN, because options also pin versions and processors.
  if (option.endsWith('-pin')) return /^\d{4,}$/.test(value);
  return isSecretName(option) && !isHarmless(value, restOfLine);
}

function isPassword({ value }: Candidate): boolean {
  return !isHarmless(value);
}

export function scrubCommandLines(text: string): Scrubbed {
  return applyScrubbers(text, [
    (all) => hideAfterPrefix(all, LONG_OPTION, isSecretOption),
    (all) => hideAfterPrefix(all, POSITIONAL, isPassword),
    (all) => (all.includes('|') ? hideAfterPrefix(all, PIPED, isPassword) : { text: all, redacted: 0 }),
    (all) => (all.includes('<<<') ? hideAfterPrefix(all, HERE_STRING, isPassword) : { text: all, redacted: 0 }),
    scrubPercentLogins,
    scrubKnownPrograms,
  ]);
}

/** Applies each row of {@link PROGRAMS} only within that program's command: elsewhere, `-p` means something else. */
function scrubKnownPrograms(text: string): Scrubbed {
  if (!ANY_PROGRAM.test(text)) return { text, redacted: 0 };
  let redacted = 0;
  let scrubbed = text;
  for (const { command, password } of COMMANDS) {
    scrubbed = scrubbed.replace(command, (line) => {
      const result = hideAfterPrefix(line, password, isPassword);
      redacted += result.redacted;
      return result.text;
    });
  }
  return { text: scrubbed, redacted };
}
