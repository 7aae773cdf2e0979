import { expect, test } from 'vitest';
import { scrubNamedValues } from './named-values.ts';

/** Each `⟪x⟫` must be hidden and counted once. */
const TEXTS: readonly string[] = [
  // Where a value begins and ends
  'password: ⟪x1y2⟫',
  'password:⟪x1y2⟫',
  '口令-password: ⟪all ducks⟫',
  'Büro-Passwort: ⟪all ducks⟫',
  'password = ⟪x1y2⟫ and more',
  'a=1,password=⟪x1y2⟫,b=2',
  'a=1&password=⟪x1y2⟫&b=2',
  'password=⟪x1y2⟫; b=2',
  'password=⟪x1y2⟫, then more',
  'password=⟪x1,y2⟫',
  'password=⟪x1y2⟫%00b=2',
  'password=⟪x1y2⟫<br>more',
  '(password=⟪x1y2⟫)',
  'password=⟪x1(y2⟫)',
  '"password":"⟪x1 y2⟫","b":2',
  '\\"password\\":\\"⟪x1 y2⟫\\",\\"b\\":2',
  'password: "⟪x1\\"y2⟫" b',
  "password: '⟪x1 y2⟫' b",
  'password => ⟪x1y2⟫',
  'password → ⟪x1y2⟫',
  'password := ⟪x1y2⟫',
  'password == x1y2',
  'passwords::x1y2',
  '**password:** ⟪x1y2⟫',
  '<b>password</b>: <code>⟪x1y2⟫</code>',
  '<td>password</td><td>⟪x1y2⟫</td>',
  'password | ⟪x1y2⟫ | b',
  'password |\n| --- |',
  // Values that extend to the end of the line
  'password: ⟪x1 y2 z3⟫',
  'password: ⟪x1 y2 z3⟫ | b',
  '- root password: ⟪x1 y2⟫\n- b',
  'the long story of this password: ⟪x1y2⟫ and more',
  'passphrase=⟪x1 y2 z3⟫',
  // Values on the next line
  'password:\n⟪X1y2z3⟫\nmore',
  'password:\n```\n⟪X1y2z3⟫\n```',
  'password:\nplain\nmore',
  'password:\nName:\nmore',
  'password:\nX1y2 z3\n',
  'password: ⟪|\n  x1\n\n  y2⟫\nmore: x',
  '  password: ⟪>-\n    x1⟫\n  more: x',
  'password: |\nmore: x',
  // Labels followed by a user name or a suffix
  'password for bob: ⟪x1y2⟫',
  'password (root): ⟪x1y2⟫',
  'password_hash: ⟪x1y2⟫',
  'db_password2=⟪x1y2⟫',
  // Text that only mentions a secret, and similar text that really contains one
  'password: expired',
  'password: "expired"',
  'password: property is missing',
  'root@pam!password: failed',
  'pam_unix(passwd:auth): failed',
  'UPID:pve1:00000FF9:00063D44:6B23C256:vzdump:116:root@pam!token:',
  'key_file: a, private-key: /etc/ssl/a.pem',
  'private-key: ⟪/etc⟫',
  'token: root@pam!mcp',
  'password: ⟪root@pam!mcp⟫',
  'pin: 2.x, pin: ⟪12345⟫',
  'pass: 12, fail: 3; pw=5; token: 123.',
  'password=⟪12⟫',
  'pass: ⟪1234⟫',
  'PWD=/root',
  'root@pam!password: k1osk9',
  'root@pam!my.password: k1osk9',
  'root@pam password: ⟪k1osk9⟫',
  'secret=/etc/x/y, secret_root=⟪/etc/x/y⟫',
  'token=root@pam!mcp, token_value=⟪root@pam!mcp⟫',
  'client_token=12, pass=⟪12x⟫, pin=a1234',
  'password:\n```text\n  ⟪X1y2z3⟫\n',
  'password:\n12345:\nmore',
  'password: ⟪x1 y2⟫  <br>more',
  '  note\n  password: ⟪|\n    x1\n    y2⟫\n  more',
];

test.each(TEXTS)('hides only the marked parts of %j', (text) => {
  const shown = text.replace(/⟪[^⟫]*⟫/g, '[redacted]');
  expect(scrubNamedValues(text.replace(/[⟪⟫]/g, ''))).toEqual({ text: shown, redacted: shown.split('[redacted]').length - 1 });
});

test('values hidden earlier are not counted again', () => {
  expect(scrubNamedValues('password: a [redacted]')).toEqual({ text: 'password: [redacted]', redacted: 0 });
  expect(scrubNamedValues('credentials: admin / [redacted]').redacted).toBe(0);
});
