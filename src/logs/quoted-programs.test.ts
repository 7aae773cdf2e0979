import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { digestOfRows, ordinaryDays } from '../../test/support/digest.ts';
import { QUOTED_PROGRAMS } from './quoted-programs.ts';

/** No mask can tell this password from a word. */
const WORD = 'marmalade';

/** The line is the last before a crash, so that it is shown whatever it says. */
function digestWith(line: string) {
  return digestOfRows([...ordinaryDays(), [500, line, 3], [400, 'kernel: Linux version 6.14.0']]);
}

test.each([
  `CRON[5]: (root) CMD (sync-it ${WORD})`,
  `sudo[5]: anna : COMMAND=/usr/bin/sync-it ${WORD}`,
  `myapp[5]: storage '${WORD}' failed`,
  `sync-it ${WORD}[5]: done`,
  `kernel[5]: I/O error, dev ${WORD}, sector 1`,
  `systemd[900]: Failed to start ${WORD}`,
  `kernel: Command line: root=/dev/sda1 ${WORD}`,
  `kernel: Command line: ro password=${WORD}`,
  `kernel: Command line: ro ceph.secret=${WORD} quiet`,
  `kernel: Command line: ro rd.iscsi.in.pw=${WORD}`,
  `kernel: Command line: ro root=iscsi:anna:${WORD}@192.0.2.1::::iqn.a`,
  `kernel: Command line: ro systemd.set_credential=a:${WORD}`,
  `kernel: Command line: ro DB=${WORD}`,
  `kernel: Kernel command line: ro run="login a=${WORD} b"`,
  `kernel: audit: type=1309 audit(1.2:3): argc=2 a0="login" a1="${WORD}"`,
  `systemd[1]: Started run-u7.service - sync-it ${WORD}.`,
  `systemd[1]: Failed to start /usr/bin/sync-it ${WORD}.`,
  `systemd[1]: Started job.service - /usr/bin/sync-it ${WORD}.`,
  `systemd[1]: Stopping job.service - [systemd-run] /usr/bin/sync-it ${WORD}...`,
  `systemd[1]: /etc/systemd/system/job.service:4: Invalid syntax, ignoring: ${WORD}`,
  `systemd[1]: job.service: Ignoring invalid environment assignment '${WORD}': /etc/job`,
  `systemd[1]: job.service: Failed at step EXEC spawning /usr/bin/sync-it ${WORD}: No such file`,
  `systemd-udevd[5]: sda: Process '/usr/bin/unlock ${WORD}' failed with exit code 1.`,
  `pvedaemon[5]: <root@pam> update VM 140: -description the door opens to -${WORD}`,
  `pct[5]: <root@pam> update CT 140: -description first\n${WORD}`,
  `pvedaemon[5]: authentication failure; rhost=192.0.2.4 user=${WORD}@pam msg=Authentication failure`,
  `pvedaemon[5]: pam_unix(proxmox-ve-auth:auth): authentication failure; logname= user=${WORD}`,
  `pvescheduler[5]: INFO: starting new backup job: vzdump 140 --notes-template ${WORD}`,
  `pvestatd[5]: command '/usr/bin/tool -x 'a b' ${WORD}' failed: exit code 1`,
  `pvestatd[5]: command '/usr/bin/tool ${WORD} ${'and more '.repeat(60)}' failed: exit code 1`,
  `pvestatd[5]: vm 140 - unable to parse config: ${WORD}`,
  `ceph-mon[5]: log [INF] : from='client.1' cmd=[{"prefix":"config-key set","val":"${WORD}"}]: dispatch`,
  `networking[5]: warning: vmbr0: post-up cmd '/usr/bin/dial ${WORD}' failed: returned 1`,
  `/usr/sbin/ifup[5]: warning: vmbr0: post-up cmd '/opt/dial ${WORD}' failed: returned 1 (unknown argument ${WORD})`,
  `/usr/sbin/ifup[5]: warning: vmbr0: up cmd '"/opt/dial" ${WORD}' failed: returned 1`,
  `networking[5]: info: executing dial ${WORD}`,
  `/usr/sbin/ifreload[5]: error: /etc/network/interfaces: line9: iface wlan0: invalid syntax '${WORD}'`,
  `/usr/sbin/ifreload[5]: error: /etc/network/interfaces: line9: error processing line 'post-up dial ${WORD}'`,
  `/usr/sbin/ifreload[5]: warning: wlan0: wpa-psk: invalid value "${WORD}"`,
  `ospfd[5]: ERROR: No such command on config line 12:  ip ospf authentication-key ${WORD}`,
  `fabricd[5]: [AAAAA-BBBBB] vty[14]@(config-if)# openfabric password md5 ${WORD}`,
  `iscsiadm[5]: updated 'node.session.auth.password', '' => '${WORD}'`,
  `proxmox-mail-forward[5]: could not notify via target hook: https://push.example/${WORD}: status code 403`,
  `/opt/ifup[5]: failed with ${WORD}`,
  `corosync-copy.sh[5]: failed with ${WORD}`,
  `QEMU[5]: kvm: -object thing,id=a,data=${WORD}: Invalid parameter`,
  `postfix/smtpd[5]: warning: unknown[192.0.2.4]: SASL LOGIN authentication failed: x, sasl_username=${WORD}`,
  `systemd[1]: Started job.service - sync-it ${WORD}.`,
  `systemd[1]: Failed to start sync-it ${WORD}.`,
  `systemd[1]: Condition check resulted in /bin/sh -c ${WORD} being skipped.`,
  `systemd[1]: job.service - /opt/sync-it ${WORD} was skipped because of an unmet condition check`,
  `pvedaemon[5]: open3: exec of sync-it ${WORD} failed: No such file or directory`,
  `pvedaemon[5]: pam_unix(proxmox-ve-auth:auth): auth could not identify password for [${WORD}]`,
  `pvedaemon[5]: pam_faillock(proxmox-ve-auth:auth): User unknown: ${WORD}`,
  `pvesh[5]: + sync-it ${WORD}`,
  `networking[5]: /etc/network/if-up.d/dial: line 3: ${WORD}: command not found`,
  `lxc-start[5]: Script exec /var/lib/vz/snippets/hook 140 lxc pre-start produced output: ${WORD}`,
  `lxc-start[5]: Executing script "/opt/hook ${WORD}" for container "140"`,
  `lxc-start[5]: parse.c: 12 Failed to parse config file "/var/lib/lxc/140/config" at line "lxc.environment = A=${WORD}"`,
  `QEMU[5]: kvm: -append ${WORD}: Invalid parameter`,
  `kernel: cifs: Unknown parameter '${WORD}'`,
  `nut-monitor[5]: /etc/nut/upsmon.conf line 4: invalid directive MONITR ups@nas 1 anna ${WORD} primary`,
  `postfix/local[5]: 4F: to=<root@pve1>, status=deferred (delivery to command: sync-it ${WORD})`,
  `postfix/local[5]: 4F: to=<root@pve1>, status=bounced (Command died with status 1: "sync-it ${WORD}")`,
  `postfix/smtpd[5]: warning: non-SMTP command from unknown[192.0.2.4]: ${WORD}`,
  `postfix/cleanup[5]: 4F: warning: header Subject: Cron <root@pve1> sync-it ${WORD} from local`,
  `pvestatd[5]: Failed to parse headers 'e30=' - garbage after JSON object, at character offset 9 (before "${WORD}"}")`,
  `pvestatd[5]: , or } expected while parsing object/hash, at character offset 9 (before "${WORD}"}")`,
  `pvestatd[5]: expected '=' after key - skip: ${WORD}`,
  `pvestatd[5]: unexpected remainder after value - skip: rgw_door = "a" ${WORD}`,
  `pvestatd[5]: file /etc/pve/storage.cfg line 4 (section 'nas') - ignore config line: ${WORD}`,
  `pvestatd[5]: Argument "${WORD}" isn't numeric in addition (+)`,
  `pvedaemon[5]: 12: Parse error [IncomingUser anna ${WORD}]`,
  `pvedaemon[5]: invalid type: string "${WORD}", expected a map`,
  `qm[5]: unknown 'start' parameter on STDIN: '${WORD}'`,
  `lxc-start[5]: confile.c: 12 Invalid configuration line: lxc.environment DOOR ${WORD}`,
  `lxc-start[5]: conf.c: 12 Failed to set environment variable: DOOR=${WORD}`,
  `pvedaemon[5]: command 'set -o pipefail && echo ${WORD} | ${WORD} -x | zfs load-key a' failed: exit code 1`,
  `pvedaemon[5]: command 'DOOR=${WORD} zfs list' failed: exit code 1`,
  `pvedaemon[5]: authentication failure; rhost=192.0.2.4 user=it's ${WORD}@pve msg=no such user ('it's ${WORD}@pve')`,
  `pvedaemon[5]: authentication failure; rhost=192.0.2.4 user=${WORD}@ad msg=cannot bind uid=${WORD},ou=people`,
  `pveproxy[5]: authentication failure: value 'a@pve!${WORD}' does not look like a valid token ID`,
  `upsd[5]: Login failed for ${WORD}`,
  `pvedaemon[5]: <root@pam> update VM 140: -cores 2 -description a -name ${WORD}`,
  `pvestatd[5]: vm 140 - unable to parse value of 'args' - type check ('string') failed - got '${WORD}'`,
  `iscsid[5]: Config file line 57 has no value: ${WORD}`,
  `mount[5]: mount.cifs: bad option '${WORD}'`,
  `pve-firewall[5]: /etc/pve/firewall/cluster.fw (line 7) - errors in rule parameters: IN ACCEPT -x # ${WORD}`,
  `pvedaemon[5]: <root@pam> update VM 140: -description <hidden> ${WORD}`,
  `pct[5]: <root@pam> update CT 140: --lxc.environment=A=${WORD}`,
  `pvescheduler[5]: INFO: starting new backup job: vzdump 140 --script '/opt/hook ${WORD}'`,
  `pveproxy[5]: wrong password for user '${WORD}@pam'`,
  `networking[5]: invalid keyword for iface wlan0 '${WORD}'`,
  `pve-firewall[5]: unable to parse rule: INN ACCEPT # ${WORD}`,
  `pve-ha-crm[5]: [fence 'pve2'] execute cmd: fence_it -x ${WORD}`,
  `lxc-start[5]: utils.c: 12 Failed to popen() /opt/hook ${WORD}`,
  `pvedaemon[5]: command 'ssh root@b -- ${WORD} && ${WORD}' failed: exit code 1`,
  `pvedaemon[5]: <root@pam> update VM 140: -cipassword ${WORD} -cores 2`,
  `pvedaemon[5]: file /etc/pve/domains.cfg line 4 - unable to parse value of 'tfa': value 'yubico ${WORD}' is unknown`,
  `pvedaemon[5]: authentication failure: no such token 'a' for user '${WORD}@pve'`,
  `pvestatd[5]: vm 140 - unable to parse value of 'smbios1' - format error\nserial: bad value '${WORD}'`,
  `pvedaemon[5]: <root@pam> update VM 140: -cores 2 -rootpw ${WORD}`,
  `pvedaemon[5]: <root@pam> update VM 140: -pin ${WORD}`,
  `pvestatd[5]: file /etc/pve/storage.cfg line 4 - unable to parse value of 'nas_key': value '${WORD}' is unknown`,
  `kernel: Command line: ro rootpw=${WORD}`,
  `kernel: Command line: ro pin=${WORD}`,
  `kernel: Command line: ro luks.key=${WORD}`,
  `kernel: Command line: ro answers=https://a.example/${WORD}`,
  `pve-ha-crm[5]: execute fence command: fence_it -x ${WORD}`,
  `pvedaemon[5]: command 'ceph dashboard ${WORD}' failed: exit code 22`,
  `pvedaemon[5]: failed to decode tunnel reply '{"ticket":"${WORD}"' (command 'ticket') - garbage after JSON object`,
])('nothing in the digest repeats the password in %s', (line) => {
  const digest = digestWith(line);
  expect(digest.boots[0]?.lastLines.at(-1)).toMatchObject({ count: 1, priority: 3 });
  expect(JSON.stringify(digest)).not.toContain(WORD);
});

test.each([
  "systemd[1]: job.service: Failed with result 'exit-code'.",
  'systemd[1]: Failed to mount mnt-nas.mount - /mnt/nas.',
  'systemd[1]: Failed to start job.service - Copy the photos.',
  'systemd-journald[5]: Failed to write entry to /var/log/journal/a/system.journal (2 items), ignoring: No space left on device',
  'nut-monitor[5]: Executing automatic power-fail shutdown',
  "pvestatd[5]: VM 140 qmp command 'query-status' failed - got timeout",
  `postfix/smtp[5]: connect to ${WORD}.example: No route to host`,
  "kernel: zfs: unknown parameter 'zfs_arc_maxx' ignored",
  "pvedaemon[5]: unable to parse volume ID 'local-lvm'",
  "pvedaemon[5]: <root@pam> successful auth for user 'anna@pve'",
  'pvedaemon[5]: <root@pam> update VM 140: -cipassword <hidden> -nameserver 192.0.2.1 192.0.2.2 -rng0 source=/dev/urandom',
  'pvedaemon[5]: <root@pam> update VM 140: resize --disk scsi0 --size +1G',
  'pvescheduler[5]: INFO: starting new backup job: vzdump 140 --mode stop --storage nas',
  "pvestatd[5]: ignoring own config for storage 'nas', 'monhost' is not set",
  'pvedaemon[5]: invalid cluster config: unable to read its version',
  'corosync[5]: parse error in config: No multicast port specified',
  'mount[5]: mount: /mnt/a: wrong fs type, bad option, bad superblock on /dev/sdb1, missing codepage',
  'pvedaemon[5]: failed to execute monitor command: the socket has gone',
  'pvedaemon[5]: <root@pam> update VM 140: -keyboard de -affinity 0-3',
])('%s is quoted whole', (line) => {
  expect(digestWith(line).boots[0]?.lastLines.at(-1)?.example).toBe(line.slice(line.indexOf(': ') + 2));
});

test.each([
  ["up cmd 'ip route add default' failed: returned 2 (File exists)", "up cmd 'ip route add …' failed: returned 2 (File exists)"],
  ['hook: https://push.example/topic: status code 403', 'hook: https://push.example/…: status code 403'],
  [`command 'zfs snapshot rpool/a@b' failed: got timeout`, `command 'zfs snapshot …' failed: got timeout`],
  [
    `command 'set -o pipefail && pvesm export a:b zfs - | /usr/bin/ssh root@b -- pvesm import a:b' failed: exit code 1`,
    `command 'pvesm export … | ssh … -- pvesm import …' failed: exit code 1`,
  ],
  [`authentication failure: token 'monitor' access expired`, `authentication failure: token 'monitor' access expired`],
  [
    `authentication failure; rhost=192.0.2.4 user=anna@ldap msg=Connection refused`,
    `authentication failure; rhost=192.0.2.4 user=… msg=Connection refused`,
  ],
  [
    `Error: authentication failed - user account or token disabled or expired`,
    `Error: authentication failed - user account or token disabled or expired`,
  ],
  [
    `vm 113 - unable to parse value of 'memory' - format error\ncurrent: type check ('integer') failed - got '2G'`,
    `vm 113 - unable to parse value of 'memory' - format error: current: type check ('integer') failed - got '2G'`,
  ],
  [`unable to parse value of 'args': unexpected property 'a'`, `unable to parse value of 'args': unexpected property …`],
  [
    'open3: exec of zfs list -H failed: No such file or directory at /usr/share/perl5/PVE/Tools.pm line 4.',
    'open3: exec of zfs list … failed: No such file or directory',
  ],
  [`command 'ceph osd purge 3' failed: exit code 16`, `command 'ceph osd purge …' failed: exit code 16`],
  [`command 'fence_it -p a' exited with '1'`, `command 'fence_it …' exited with '1'`],
  [`Failed to parse headers 'a' - Invalid argument`, 'Failed to parse headers … - Invalid argument'],
  ['Login failed for anna: account is locked', 'Login failed for …: account is locked'],
  [`authentication failure: user 'anna@pve' is disabled\n`, `authentication failure: user 'anna@pve' is disabled`],
  [
    `<root@pam> update VM 140: -memory 512 -net0 bridge=vmbr9 -args -x`,
    `<root@pam> update VM 140: -memory 512 -net0 bridge=vmbr9 -args …`,
  ],
])('"%s" keeps its reason', (line, example) => {
  expect(digestWith(`${line.includes(' cmd ') ? 'networking' : 'pvedaemon'}[5]: ${line}`).unusual).toMatchObject([{ example }]);
});

test('the documented list of programs is the one in the code', () => {
  const page = readFileSync(new URL('../../docs/journal.md', import.meta.url), 'utf8');
  const table = page.split('\n\n').find((block) => block.startsWith('| Area | Programs |')) ?? '';
  const documented = [...table.matchAll(/`([^`]+)`/g)].map(([, name]) => name);
  expect(documented).toEqual(Object.values(QUOTED_PROGRAMS).flat());
});

test("the kernel's command line keeps its options", () => {
  const options = 'BOOT_IMAGE=/boot/vmlinuz-6.14.8-2-pve root=ZFS=rpool/ROOT/pve-1 ro nomodeset intel_iommu=on i915.max_vfs=7';
  expect(JSON.stringify(digestWith(`kernel: Command line: ${options}`))).toContain(options);
});
