import { expect, test } from 'vitest';
import { digestOfRows, ordinaryDays } from '../../test/support/digest.ts';
import { quotablePartOfPostfix } from './postfix-lines.ts';

const RELAY = 'smtp.example.com[192.0.2.4]';
const DELIVERY = `4F2A1C0123: to=<it@example.com>, orig_to=<root>, relay=${RELAY}:587, delay=2, delays=0/0/2/0, dsn=4.7.9`;

const newsOf = (message: string, priority: number) =>
  digestOfRows([...ordinaryDays(), [500, `postfix/smtp[5]: ${message}`, priority]]).unusual;

test.each([
  "smtp_sasl_passwd_lookup: host `smtp.example.com' user `anna' pass `marmalade'",
  'maps_find: smtp_sasl_password_maps: hash:/etc/postfix/relay(0,lock): smtp.example.com = anna:marmalade',
  String.raw`xsasl_cyrus_client_first: uncoded initial reply: \0anna\0marmalade`,
  `> ${RELAY}:587: AUTH PLAIN marmalade`,
  'anna:marmalade is unavailable. unsupported dictionary type',
  'warning: a complaint of a later release: marmalade',
])('%s is counted, not quoted', (message) => {
  expect(newsOf(message, 3)).toMatchObject([{ program: 'postfix/smtp', example: undefined, count: 1, level: 'error' }]);
});

test.each([
  [
    `fatal: /etc/postfix/main.cf, line 42: missing '=' after attribute name: "[smtp.example.com]:587 anna:marmalade"`,
    "fatal: /etc/postfix/main.cf, line 42: missing '=' after attribute name …",
  ],
  [
    'warning: anna:marmalade is unavailable. unsupported dictionary type: anna',
    'warning: … is unavailable. unsupported dictionary type …',
  ],
  ['warning: static:anna:marmalade lookup error for "smtp.example.com"', 'warning: … lookup error …'],
  [
    'fatal: valid hostname required in server description: anna:marmalade',
    'fatal: valid hostname required in server description …',
  ],
  ['fatal: unknown service: marmalade/tcp', 'fatal: unknown service …'],
  [
    'warning: /etc/postfix/main.cf, line 9: overriding earlier entry: smtp_sasl_password_maps=static:anna:marmalade',
    'warning: /etc/postfix/main.cf, line 9: overriding earlier entry: smtp_sasl_password_maps …',
  ],
  [
    '4F: relay=none, status=deferred (Name service error for name=marmalade type=MX: Host not found)',
    '4F: relay=none, status=deferred (Name service error for name=… type=MX: Host not found)',
  ],
  [
    '4F: relay=none, status=deferred (unable to look up host anna:marmalade@smtp.example.com: Name or service not known)',
    '4F: relay=none, status=deferred (unable to look up host …: Name or service not known)',
  ],
  ['4F: relay=none, status=deferred (for name=marmalade.77 type=A)', '4F: relay=none, status=deferred (for name=… type=A)'],
])('%s loses the setting', (message, quote) => {
  expect(quotablePartOfPostfix(message)).toBe(quote);
});

test.each([
  'warning: SASL authentication failure: No worthy mechs found',
  'warning: hash:/etc/aliases is unavailable. open database /etc/aliases.db: No such file or directory',
  `connect to ${RELAY}:25: Connection timed out`,
  '4F: relay=none, status=deferred (Name service error for name=smtp.example.com type=MX: Host not found)',
  '4F: to=<root@pve1>, relay=local, status=bounced (Command died with status 1: "/usr/bin/proxmox-mail-forward")',
])('%s is quoted whole', (message) => {
  expect(quotablePartOfPostfix(message)).toBe(message);
});

test("a long refusal keeps the delivery's status and the server's reason", () => {
  const reply = `534-5.7.9 Application-specific?534-5.7.9 password required. ${'Read our pages about it. '.repeat(6)}`;
  const [group] = newsOf(`${DELIVERY}, status=deferred (SASL authentication failed; server ${RELAY} said: ${reply})`, 6);
  expect(group?.example).toMatch(/status=deferred .* 534-5\.7\.9 Application-specific password required/);
  expect(group?.level).not.toBe('info');
});
