import { expect, test } from 'vitest';
import { scrubLogins } from './logins.ts';

/** `⟪x⟫` marks text that must be hidden. */
const TEXTS: readonly string[] = [
  // An account and its password
  'login: root / ⟪x1y2z⟫',
  'login: bob / ⟪plainword⟫',
  'login: bob / plainword and more',
  'Access admin : admin / ⟪k1osk⟫',
  'root/⟪k1osk9⟫',
  'root:⟪calvin⟫',
  'root:plainword',
  'ssh (admin:⟪plainword⟫)',
  '(admin:⟪plainword⟫)',
  'admin/a/b, ssh:22, root: 22',
  'bob/k1osk9',
  'iDRAC root / ⟪plainword⟫, b',
  'login: bob / password: k1osk9',
  'login: bob / --force',
  // In a sentence
  'the password is ⟪k1osk9⟫.',
  'password is plainword',
  'password is ⟪root⟫',
  'password was ⟪a123⟫',
  'password set to ⟪changeme⟫',
  'password ⟪k1osk9⟫',
  'password plainword',
  'ilo Administrator ⟪k1osk9⟫',
  'password "⟪all ducks⟫" and more',
  'password "expired" and more',
  'user bob, password ⟪plainword⟫',
  'user bob, password plainword and more',
  'user name, password ⟪plainword⟫',
  'community ⟪k1osk9⟫',
  // After a hyphen
  'Admin-Kennwort ⟪k1osk9⟫',
  'db-root-password is ⟪changeme⟫',
  '口令-password ⟪7be01f3a⟫',
  'password-口令 ⟪7be01f3a⟫',
  'Büro-Passwort "⟪all ducks⟫" and more',
  'Сервер-пароль ⟪k1osk9⟫',
  'SSH/Root-Passwort ⟪k1osk9⟫',
  'user bob, 口令-password ⟪plainword⟫',
  'db-password rotated 2025-01-31',
  'mysql-community 8.0.36-1debian12',
  'tool --reset-password k8s-node',
  '/usr/bin/systemd-ask-password "Unlock the disk"',
  'a plain text',
];

test.each(TEXTS)('hides only the marked parts of %j', (text) => {
  const shown = text.replace(/⟪[^⟫]*⟫/g, '[redacted]');
  expect(scrubLogins(text.replace(/[⟪⟫]/g, ''))).toEqual({ text: shown, redacted: shown.split('[redacted]').length - 1 });
});
