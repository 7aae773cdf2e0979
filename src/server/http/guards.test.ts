import { expect, test } from 'vitest';
import { checkHost, checkOrigin } from './guards.ts';

const OPTIONS = { hosts: new Set(['localhost']), origins: new Set(), localOrigins: false };

test.each([
  ['--allowed-host', checkHost, { host: 'evil.example' }],
  ['--allowed-origin', checkOrigin, { origin: 'https://evil.example' }],
])("a refusal names %s for the log, without the caller's text", (flag, check, headers) => {
  const { message, detail } = check({ headers }, OPTIONS);
  expect(detail).toContain(flag);
  expect(detail).not.toContain('evil');
  expect(message).not.toContain(flag);
});
