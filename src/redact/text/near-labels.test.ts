import { expect, test } from 'vitest';
import { scrubFreeText } from './scrub-text.ts';

/** Model-written notes. `⟪x⟫` marks text that must be hidden. */
const NOTES: readonly string[] = [
  // A few words after the label
  'Password for the database: ⟪Tr0ub4dor&3⟫',
  'Password - ⟪kX9mPq2vL⟫',
  'Passwords for both users are ⟪p@ssw0rd⟫ and ⟪Blue7Horse⟫.',
  '**Password for the wiki:** `⟪Winter24!⟫`',
  'Password for the web UI:\n⟪Qwerty!234⟫',
  'Password of the backup user: ⟪hunter2⟫ (temporary)',
  'Password for SQL sa: ⟪My$ecretWord⟫',
  'Das Root-Passwort lautet ⟪Frühling2025⟫.',
  'Пароль от базы: ⟪Бухгалтер2023⟫',
  '密码是⟪Abc@123456⟫，端口22',
  'パスワードは⟪Sakura2024⟫です',
  'Password for the database: ⟪k8Jd/2mQx9LpZr4T⟫',
  'Password for the database: ⟪kQzJdwXmQxvLpZrT⟫',
  'Password for the database: ⟪Server2024!⟫',
  'Password for the database: ⟪123qweASD⟫',
  'Password for the database:⟪Winter2024⟫',
  'Password for the database is ⟪Welcome1⟫',
  'The password we gave them, ⟪xkQzwJp9⟫, still works',
  'Das Root-Passwort lautet ⟪Passw0rd⟫',
  '密码是⟪1qaz2wsx⟫',
  '密码改成⟪Aa123456⟫了',
  // Labels
  'Токен: хранится в Vault',
  '密钥：见保险箱',
  'كلمة المرور: محفوظة في الخزنة',
  '암호화 Apollo2030',
  'Вход с паролем ⟪m0skva!77⟫',
  'Lösenordet till servern är ⟪Sommar2019⟫',
  '登录口令为⟪qwe123456⟫',
  'كلمة المرور: ⟪plainword⟫',
  'סיסמה: ⟪plainword⟫',
  'Mật khẩu: ⟪plainword⟫',
  'Токен: ⟪k1osk9⟫',
  '密钥：⟪k1osk9⟫',
  '密钥：/root/.ssh/id_ed25519',
  'Токен: monitor@pve!mcp',
  // No label nearby
  'Ask Ann for the password. The project is Apollo2030',
  'Password in the safe\nApollo2030',
  'The password of this machine is kept by the people who used to work on Apollo2030',
  'GPU passthrough for Apollo2030',
  // Ordinary words near a label
  'Password last changed: 2024-03-01T10:00:00Z',
  'Password last changed: 15Mar2025',
  'Password login disabled since: v8.2.4-pve1',
  'Password kept in: 1Password',
  'Password kept in KeePass2!',
  'Password same as on: nas01',
  'Password same as on: k3s-node1',
  'Password same as on: db1.example.com',
  'Password same as on gateway2!',
  'Password for backup01@pbs is with ann2@example.com',
  'Password kept in: /etc/pve/priv/Nas2Backup',
  'Password reset at https://id.example.com/reset?step=2',
  'Password safe on PostgreSQL15 for Administrator@CORP',
  'Password on the DS920+ guarded by Fail2ban since March2024',
  'Password server: fd00:10::5',
  'Password reset: INC0012345, ticket#4711 and #OPS-1234',
  'Password for the R730xd and DL380G9 is on their labels',
  '密码已于2024年3月1日修改',
  'Password kept on: gateway2 in the rack',
  'Password check failed: errno=13',
  'Password same as on: db2',
  'Password for the database: see vault, host web101',
  'Password kept in: Servers/Web01',
  'Started with --password ⟪k1osk9⟫ on Apollo2030',
  'pam_unix(passwd:chauthtok): password changed for student123',
  'Failed password for ansible100 from 203.0.113.9 port 51234 ssh2',
];

test.each(NOTES)('hides only the marked parts of %j, and no more in a second pass', (note) => {
  const shown = note.replace(/⟪[^⟫]*⟫/g, '[redacted]');
  expect(scrubFreeText(note.replace(/[⟪⟫]/g, ''))).toEqual({ text: shown, redacted: note.split('⟪').length - 1 });
  expect(scrubFreeText(shown)).toEqual({ text: shown, redacted: 0 });
});
