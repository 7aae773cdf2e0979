import { expect, test } from 'vitest';
import { unreadServerCheck } from './unread-server.ts';

test.each([
  ['tls', true],
  ['unauthenticated', true],
  ['unreachable', false],
])('a server that fails with %s needs new settings and a restart: %s', (kind, needsRestart) => {
  const [{ remark = '' }] = unreadServerCheck.judge({ unread: [{ server: 'pbs', kind, reason: 'It failed.' }] });
  expect(/mcp-proxmox check.*restart/.test(remark)).toBe(needsRestart);
});
