/** What sshd and pvedaemon log when somebody logs in, or tries to. */

import type { JournalRow } from './journal.ts';

export interface Visit {
  /** Seconds before now. */
  readonly ago: number;
  readonly pid: number;
  readonly how: 'key' | 'password' | 'prompt' | 'web';
  /** What was typed as the user name. */
  readonly name: string;
  readonly exists: boolean;
  readonly address: string;
  /** How many wrong passwords come first. A key has none. */
  readonly wrong: number;
  readonly succeeds: boolean;
}

export function loginLines(visit: Visit): JournalRow[] {
  // OpenSSH 9.8 has renamed the process of a connection.
  const sshd = visit.pid % 2 === 0 ? 'sshd-session' : 'sshd';
  const [program, texts] = visit.how === 'web' ? ['pvedaemon', webTexts(visit)] : [sshd, sshTexts(visit)];
  return texts.map((text) => [visit.ago, `${program}[${visit.pid}]: ${text}`]);
}

function webTexts({ name, exists, address, wrong, succeeds }: Visit): string[] {
  const rhost = address.includes(':') ? address : `::ffff:${address}`;
  const user = `${name}@pam`;
  const unknown = /[\s:/]/.test(name) ? `value '${user}' does not look like a valid user name` : `no such user ('${user}')`;
  const pam = `pam_unix(proxmox-ve-auth:auth): authentication failure; logname= uid=0 euid=0 tty= ruser= rhost=${rhost}  user=${name}`;
  const failure = `authentication failure; rhost=${rhost} user=${user} msg=${exists ? 'Authentication failure' : unknown}`;
  return [
    ...Array.from({ length: wrong }, () => (exists ? [pam, failure] : [failure])).flat(),
    ...(succeeds ? [`<root@pam> successful auth for user '${user}'`] : []),
  ];
}

function sshTexts({ pid, how, name: typed, exists, address, wrong, succeeds }: Visit): string[] {
  // sshd ends a name at a colon, and escapes control characters.
  const name = typed.replace(/:.*/s, '').replaceAll('\n', '\\n');
  const peer = `${address} port ${32_768 + (pid % 28_000)}`;
  const who = exists ? name : `invalid user ${name}`;
  const method = { key: 'publickey', password: 'password', prompt: 'keyboard-interactive/pam', web: '' }[how];
  const failure = (attempt: number): string[] => [
    ...(exists ? [] : ['pam_unix(sshd:auth): check pass; user unknown']),
    `pam_unix(sshd:auth): authentication failure; logname= uid=0 euid=0 tty=ssh ruser= rhost=${address}${exists ? `  user=${name}` : ''}`,
    ...(how === 'prompt'
      ? [`error: PAM: Authentication failure for ${exists ? '' : 'illegal user '}${name} from ${address}`]
      : []),
    ...(how === 'password' || !exists || attempt >= 3 ? [`Failed ${method} for ${who} from ${peer} ssh2`] : []),
  ];
  const session = [
    `Accepted ${method} for ${name} from ${peer} ssh2${how === 'key' ? ': ED25519 SHA256:bm90IGEgcmVhbCBrZXkncyBmaW5nZXJwcmludA' : ''}`,
    `pam_unix(sshd:session): session opened for user ${name}(uid=0) by ${name}(uid=0)`,
    `Disconnected from user ${name} ${peer}`,
  ];
  return [
    ...(exists ? [] : [`Invalid user ${name} from ${peer}`]),
    ...Array.from({ length: wrong }, (_, attempt) => failure(attempt)).flat(),
    ...(succeeds ? session : [`Connection closed by ${exists ? `authenticating user ${name}` : who} ${peer} [preauth]`]),
  ];
}
