import { expect, test } from 'vitest';
import { scrubLogText } from './log-text.ts';

const SECRET = 'Marmalade';

test.each([
  'mount: Credential formatted incorrectly: Marmalade',
  'pvestatd: mount error: Credential formatted incorrectly: Marmalade',
  'mount: mount.ceph: options "name=admin,key=Marmalade".',
  'mount: secret is not valid base64: Marmalade',
  'iscsid: CHAP secret for target iqn.2020.x is Marmalade',
  'iscsid: >    CHAP_R=Marmalade',
  "iscsid: updated 'node.session.auth.password', 'Marmalade' => 'Marmalade2'",
  'iscsiadm: CHAP secret is Marmalade (9 bytes)',
  'zfs: using passphrase Marmalade for tank/enc',
  'INFO: > AUTH PLAIN MarmaladeAGJvYg==',
  'iscsid: set password to Marmalade',
  'upsmon: [D1] Sending: PASSWORD Marmalade',
  'upsd: 0.123456 [D2] read: [destfd=5] [PASSWORD Marmalade]',
  'nut-monitor: Unable to use old-style MONITOR line: MONITOR ups@nas 1 mon Marmalade slave',
  'nut-driver@rack: [D1] Setting SNMP community to Marmalade',
  "nut-driver@rack: [D3] main_arg: var='privPassword' val='Marmalade'",
  'apcupsd: DEVICE 10.0.0.5:161:APC:Marmalade',
  'bgpd: neighbor 10.0.0.1 password Marmalade',
  'ospfd: ip ospf message-digest-key 1 md5 Marmalade',
  'fabricd: openfabric password clear Marmalade',
  'chronyd: Key 5 MD5 Marmalade is too short',
  'zed: ZED_PUSHOVER_TOKEN is Marmalade',
  "zfs: passphrase for tank/enc read as 'Marmalade'",
  "ceph-mgr: [dashboard DEBUG auth] checking credentials ('admin', 'Marmalade')",
  'pvedaemon: DEBUG: ldap bind as cn=x with password Marmalade',
  'kernel: CIFS: fs/smb/client/connect.c: cifs_set_cifscreds: payload=bob:Marmalade',
  'lxc-start: DEBUG conf - Set environment variable DB_PASS to Marmalade',
  'QEMU: vnc password set to Marmalade',
  'ipmievd: Using password (10 bytes): Marmalade',
  'corosync: [MAIN ] debug: totem.key (str) = Marmalade',
  'proxmox-mail-forward: DEBUG Wrote: AUTH PLAIN Marmalade',
  'mount: Password for bob@//nas/share: Marmalade',
  'mount: credentials: bob Marmalade',
  'mount: credentials = bob, Marmalade',
  "mount: checking credentials ('bob', 'Marmalade')",
  'mount: using credentials bob Marmalade',
  'mount: credentials are bob Marmalade',
  'mount: credentials for nas: bob Marmalade (from a file)',
  'mount: creds: WORKGROUP bob Marmalade',
  'upsd: username/password: bob Marmalade',
  'upsd: user and password: bob Marmalade',
  'upsd: login: bob Marmalade#1',
])('hides the credential in %s', (line) => {
  expect(line).toContain(SECRET);
  expect(scrubLogText(line).text).not.toContain(SECRET);
});

test.each([
  'error 2 (No such file or directory) opening credential file /etc/pve/priv/nas.pw',
  'could not open credentials file: Permission denied',
  'Started systemd-ask-password-wall.path - Forward Password Requests to Wall Directory Watch.',
  "password file for storage 'nas' is missing",
  'ERROR: No credentials found for connection to server nas',
  'DEBUG: connecting to nas',
  'no password given',
  'pvedaemon: failed to load credentials: Permission denied',
  'pvedaemon: credentials: No such file or directory',
  'pvedaemon: Invalid credentials for user alice',
  'pvedaemon: checking credentials against realm',
  'pvedaemon: credentials cache expired yesterday',
  'iscsid: login: connection refused',
  "Incorrect passphrase provided for 'tank'",
  '250-AUTH PLAIN LOGIN',
  'the secret is unreadable',
  'cannot read password file: /etc/pve/priv/nas.pw',
  'Failed password for root from 192.0.2.9 port 22 ssh2',
])('keeps %s', (line) => {
  expect(scrubLogText(line).text).toBe(line);
});
