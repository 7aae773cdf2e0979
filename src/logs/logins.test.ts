import { expect, test } from 'vitest';
import { journalEntry } from '../../test/support/journal-entry.ts';
import { attemptsIn, parseLoginLine } from './logins.ts';

/** Gives `account|way|address|succeeded|failed|tickets` for each attempt in the lines, which are oldest first. */
function attempts(lines: readonly string[]): string[] {
  const parsed = lines.flatMap((line, at) => parseLoginLine(journalEntry(at, line)) ?? []).reverse();
  return attemptsIn(parsed).map((row) => [row.account, row.way, row.address, row.succeeded, row.failed, row.tickets].join('|'));
}

const web = (rest: string): string => `pvedaemon[9]: authentication failure; rhost=::ffff:192.0.2.1 user=${rest}`;
const api = (reason: string): string => `pveproxy[9]: authentication failure: ${reason}`;

test.each([
  ["pvedaemon[9]: <root@pam> successful auth for user 'anna@pve'", 'anna@pve|web||||1'],
  ["pvedaemon[9]: <root@pam> successful openid auth for user 'anna@sso'", 'anna@sso|web OpenID||1||'],
  ["pvedaemon[9]: openid authentication failure; rhost=2001:db8::1 msg=no such user ('x@sso')", '|web OpenID|2001:db8::1||1|'],
  [web('anna@pve msg=invalid credentials'), 'anna@pve|web|192.0.2.1||1|'],
  [web("anna@pve msg=user 'anna@pve' is disabled"), 'anna@pve|web|192.0.2.1||1|'],
  [
    web('anna@ad msg=80090308: LdapErr: DSID-0C090447, comment: AcceptSecurityContext error, data 52e, v3839'),
    'anna@ad|web|192.0.2.1||1|',
  ],
  [web('anna@pve msg=failed 2nd factor: TOTP limit reached, locked'), 'anna@pve|web second factor|192.0.2.1||1|'],
  [web("admin@pam msg=no such user ('admin@pam')"), '|web|192.0.2.1||1|'],
  // A console's ticket is checked without looking the account up.
  [web('made-up@pam msg=permission denied - invalid PVEVNC ticket'), '|web|192.0.2.1||1|'],
  [api("token 'zabbix' access expired"), "token 'zabbix'|API token|||1|"],
  ['sshd[9]: error: PAM: Authentication failure for illegal user sunflower from 192.0.2.1', '|SSH password|192.0.2.1|0|1|'],
  [
    'sshd[9]: error: PAM: Have exhausted maximum number of retries for service for root from 192.0.2.1',
    'root|SSH password|192.0.2.1|0|1|',
  ],
  [api("no such token 'sunflower' for user 'anna@pve'"), 'anna@pve|API token|||1|'],
  [api('invalid token value!'), '|API token|||1|'],
  [api("'sunflower' is not a valid token ID - not able to split into user and token parts"), '|API token|||1|'],
  [api("no such user ('sunflower@pve')"), '|API token or ticket|||1|'],
  [
    'sshd[9]: Accepted publickey for anna from 192.0.2.1 port 5 ssh2: RSA-CERT ID x from 192.0.2.9 port 1 ssh2',
    'anna|SSH key|192.0.2.1|1|0|',
  ],
  ['sshd[9]: Accepted gssapi-with-mic for anna from fe80::1%vmbr0 port 5 ssh2', 'anna|SSH|fe80::1|1|0|'],
  [
    'sshd[9]: message repeated 4 times: [ Failed password for root from 192.0.2.1 port 5 ssh2]',
    'root|SSH password|192.0.2.1|0|4|',
  ],
  [
    'sshd[9]: Disconnecting authenticating user root 192.0.2.1 port 5: Too many authentication failures [preauth]',
    'root|SSH|192.0.2.1|0|1|',
  ],
  [
    'sshd[9]: Disconnecting invalid user a 192.0.2.1 port 5: Change of username: (b 192.0.2.9 port 1: [preauth]',
    '|SSH|192.0.2.1|0|1|',
  ],
])('%s', (line, attempt) => {
  expect(attempts([line])).toEqual([attempt]);
});

test.each([
  api('401 permission denied - invalid PVE ticket'),
  'sshd[9]: Connection closed by 192.0.2.1 port 5 [preauth]',
  'sshd[9]: Failed publickey for root from 192.0.2.1 port 5 ssh2: RSA SHA256:abc',
  'sshd[9]: Received disconnect from 192.0.2.1 port 5:11: Accepted password for root from 192.0.2.9 port 1 ssh2',
  'backup.sh[9]: Accepted password for root from 192.0.2.1 port 5 ssh2',
])('no attempt: %s', (line) => {
  expect(attempts([line])).toEqual([]);
});

test('a PID that is used again is another connection', () => {
  const closed = (port: number): string =>
    `sshd[9]: Connection closed by authenticating user root 192.0.2.1 port ${port} [preauth]`;
  expect(attempts([closed(5), closed(6)])).toHaveLength(2);
});

test("PAM's host name gives way to the connection's address", () => {
  const lines = [
    'sshd[9]: error: PAM: Authentication failure for root from scanner.example',
    'sshd[9]: Connection reset by authenticating user root 192.0.2.1 port 5 [preauth]',
  ];
  expect(attempts(lines)).toEqual(['root|SSH password|192.0.2.1|0|1|']);
});
