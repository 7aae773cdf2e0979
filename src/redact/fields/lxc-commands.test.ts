import { describe, expect, test } from 'vitest';
import { REDACTED } from '../marker.ts';
import { scrubLogText } from '../text/log-text.ts';
import { scrubGuestConfigText } from './config-text.ts';
import { GENERAL_FIELDS } from './endpoint-rules.ts';
import { lxcPairs } from './field-rules.ts';

/** `⟪x⟫` marks what must be hidden. */
describe.each([
  ['lxc.hook.pre-start', '/usr/local/bin/unlock.sh ⟪swordfish⟫'],
  ['lxc.hook.mount', '/root/mount-share /mnt/media ⟪bob⟫ ⟪/swordfish⟫ -v --retries 3 ⟪-pswordfish⟫ ⟪482913⟫ $LXC_NAME'],
  ['lxc.hook.start-host', `sh -c "modprobe tun && /opt/vpn/up '⟪sword⟫ ⟪fish⟫'"`],
  ['lxc.hook.post-stop', '/usr/bin/python3 -u /root/notify.py ⟪swordfish⟫'],
  ['lxc.init.cmd', './start ⟪swordfish⟫'],
  ['lxc.hook.pre-start', '/root/unlock /tank/Media ⟪/aB3x/Q9rTz0⟫'],
  ['lxc.net.0.script.up', '/etc/lxc/up.sh ⟪swordfish⟫'],
  ['lxc.hook.pre-start', '/usr/bin/unlock ⟪swordfish⟫ ⟪$wordfish⟫'],
  ['lxc.hook.pre-start', 'bash unlock.sh ⟪swordfish⟫'],
  ['lxc.hook.pre-start', '/usr/bin/env A=1 timeout 10 $HOME/unlock ⟪swordfish⟫'],
  ['lxc.hook.pre-start', 'sh -c "if true; then nohup ~/unlock ⟪swordfish⟫; fi"'],
  ['lxc.hook.pre-start', 'sh -c "echo ⟪swordfish⟫ | /root/unlock"'],
  ['lxc.hook.pre-start', 'sh -c "mkdir $(lookup ⟪swordfish⟫)"'],
  ['lxc.hook.pre-start', `/root/unlock '⟪sword⟫;⟪fish⟫'`],
  ['lxc.hook.pre-start', 'sh -c "/root/prepare; mount /mnt/nas; chown 100000:100000 $LXC_ROOTFS_MOUNT/nas"'],
  ['lxc.hook.pre-start', "sh -c '[ ! -f /dev/nvidia0 ] && /usr/bin/nvidia-modprobe -c0 -u'"],
  ['lxc.hook.pre-start', "sh -c 'for name in tun wireguard; do lsmod | grep -q $name || modprobe $name; done'"],
  ['lxc.hook.mount', '/usr/share/lxc/hooks/nvidia'],
  ['lxc.hook.autodev', 'sh -c "/sbin/modprobe tun; mknod /dev/net/tun c 10 200; chown root:render /dev/dri/card0"'],
  ['lxc.mount.entry', '/dev/net/tun dev/net/tun none bind,create=file'],
])('%s: %s', (key, marked) => {
  const value = marked.replace(/[⟪⟫]/g, '');
  const shown = marked.replace(/⟪.*?⟫/g, REDACTED);
  const count = marked.split('⟪').length - 1;

  test('in a configuration', () => {
    let hidden = 0;
    const pairs = lxcPairs([[key, value]], (more = 1) => {
      hidden += more;
    });
    expect([pairs, hidden]).toEqual([[[key, shown]], count]);
  });

  test('in the configuration that a backup holds', () => {
    expect(scrubGuestConfigText(`${key}: ${value}`)).toEqual({ text: `${key}: ${shown}`, redacted: count });
  });
});

describe.each([
  '/opt/app/serve ⟪swordfish⟫ --port 80 --config /etc/app.yml',
  'sh -c "exec /opt/app/serve ⟪swordfish⟫"',
  'env LOGIN=⟪swordfish⟫ /opt/app/serve',
  `sh -c "DB='⟪sword⟫ ⟪fish⟫' /opt/app/serve"`,
  'env DEBUG=1 DATA=/srv/app serve ⟪swordfish⟫',
  '/usr/bin/mount -t cifs -o password=⟪swordfish⟫',
  '/sbin/init',
])('the entrypoint %s', (marked) => {
  const value = marked.replace(/[⟪⟫]/g, '');
  const shown = marked.replace(/⟪.*?⟫/g, REDACTED);

  test('in a configuration', () => {
    expect(GENERAL_FIELDS.get('entrypoint')?.(value, () => {})).toBe(shown);
  });

  test('in the configuration that a backup holds', () => {
    expect(scrubGuestConfigText(`entrypoint: ${value}`).text).toBe(`entrypoint: ${shown}`);
  });
});

test.each([
  'INFO utils - Executing script "/root/unlock ⟪swordfish⟫" for container "140", config section "lxc"',
  'DEBUG utils - Script exec /root/unlock ⟪swordfish⟫ 140 lxc pre-start produced output: no such disk',
  'DEBUG utils - Script exec /root/unlock ⟪swordfish⟫ produced output: no such disk',
  'DEBUG utils - Script exec /usr/share/lxc/hooks/lxc-pve-prestart-hook 100140 lxc pre-start produced output: no such disk',
])('in the log of a start in debug mode: %s', (marked) => {
  expect(scrubLogText(marked.replace(/[⟪⟫]/g, '')).text).toBe(marked.replace(/⟪.*?⟫/g, REDACTED));
});
