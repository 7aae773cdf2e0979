import { expect, test } from 'vitest';
import { scrubCommandLines } from './command-lines.ts';

/** `⟪x⟫` marks text that must be hidden. */
const COMMANDS: readonly string[] = [
  'a --password ⟪x1⟫ -b',
  'a -cipassword "⟪x1⟫" -b',
  'a --password -b --password expired --name x1',
  'a b--password x1',
  'ipmitool -H h -U root -P ⟪x1⟫ chassis; zip -P ⟪x2⟫',
  'ipmitool.exe -P⟪x1⟫',
  'my-ipmitool -P x1',
  'sshpass -p "⟪x1⟫" ssh h | docker login -u bob -p ⟪x2⟫',
  'mysqldump -u root -p⟪x1⟫ db && 7z a -p⟪x2⟫ b',
  'mysql -p x1',
  'ldapsearch -D cn=a -w ⟪x1⟫',
  'redis-cli -a ⟪x1⟫',
  'snmpwalk -v2c -c ⟪x1⟫ h -A ⟪x2⟫ -X ⟪x3⟫',
  'openssl rsa -passin pass:⟪x1⟫ -k ⟪x2⟫',
  "smbclient //h/a -U 'bob%⟪x1⟫' && mount.cifs a --user=bob%⟪x2⟫",
  'curl -u bob:⟪x1⟫ http://h; wget --user bob:⟪x2⟫ http://h',
  'lftp -u bob,⟪x1⟫ h',
  'xfreerdp /v:h /p:⟪x1⟫',
  'htpasswd -cb file bob ⟪x1⟫',
  'net use X: \\\\h\\a ⟪x1⟫ /user:bob',
  'net user bob ⟪x1⟫ /add',
  'echo root:⟪x1⟫ | chpasswd',
  'echo "root:⟪x1⟫" | sudo chpasswd',
  'echo ⟪x1⟫ | passwd --stdin root',
  'echo -n ⟪x1⟫ | docker login -u bob --password-stdin',
  'echo x1 | cat',
  'ceph --name client.bootstrap-osd --keyring /var/lib/ceph/bootstrap-osd/ceph.keyring -i -',
  'ceph --keyring ⟪/AQBkx82ja/Zm9vYmFy⟫ -i -',
  'curl http://h -o a:b',
];

test.each(COMMANDS)('hides only the marked parts of %j', (text) => {
  const shown = text.replace(/⟪[^⟫]*⟫/g, '[redacted]');
  expect(scrubCommandLines(text.replace(/[⟪⟫]/g, ''))).toEqual({ text: shown, redacted: shown.split('[redacted]').length - 1 });
});
