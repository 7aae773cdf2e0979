import { expect, test } from 'vitest';
import { capitalise } from './capitalise.ts';

test.each([
  ['node pve1 is offline', 'Node pve1 is offline'],
  ['read-only since 10:00', 'Read-only since 10:00'],
  ['stopped.', 'Stopped.'],
])('%j gets a capital', (clause, sentence) => expect(capitalise(clause)).toBe(sentence));

test.each(['vmbr1 on pve1 is down', 'pve-node2 is offline', 'main/office has backups', 'root@pam did it', 'check_health says'])(
  'the name that begins %j keeps its spelling',
  (clause) => expect(capitalise(clause)).toBe(clause),
);
