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
  // An account and its password, as Samba and mount.cifs take them
  '//nas/films /mnt/films cifs user=ann%⟪x1⟫,uid=1000 0 0',
  '//nas/films /mnt/films smb3 ro,username=CORP\\ann%⟪x1⟫ 0 0',
  'mount -t cifs //nas/a /a -o vers=3.0,user=CORP/ann%⟪x1,y%z⟫,uid=0',
  'mount //nas/a /a -ouser=ann@corp.example%⟪40ducks⟫',
  '//nas/a /a cifs user=jürgen%⟪20ducks⟫',
  "-o 'user=ann%⟪x1 y⟫,uid=0' //nas/a",
  'Options=username="Ann Lee%⟪x1⟫",uid=0',
  "user=ann%'⟪x1 y⟫',uid=0",
  "user=ann%⟪it's1⟫, then reboot",
  `mount -o "username=Ann Lee%⟪x1⟫" && mount -o "user=ann%⟪it's1⟫"`,
  '`user=40711%⟪x1⟫` or <code>user=ann%⟪x1⟫</code>',
  'USER=ann%⟪2024x⟫ ./copy',
  'username = ann%⟪x1⟫',
  'user: ann%⟪x1⟫',
  'connect with -U ann%⟪x1,a=b⟫ -L nas',
  'wmic -U"CORP\\Ann Lee%⟪x1⟫" --username ann%⟪40ducks⟫',
  'user=guest%,uid=0 user=guest% -U guest% -N',
  'user=ann%$PASSWORD user=ann%<password> user=CORP\\%USERNAME% user=%U -U %U',
  'user=12.5%,system=3% user=12%sys user=app@10.0.%.%',
  'https://h/?user=ann%2Bx&username=ann%7Cx',
  'username=root%40pam user=CORP%5Cann user=Ann%20Lee user=J%C3%BCrgen',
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
