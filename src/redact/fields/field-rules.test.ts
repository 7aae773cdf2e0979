import { expect, it } from 'vitest';
import { redactPve } from '../../../test/support/redact-pve.ts';

const HIDDEN = '[redacted]';
const base64 = (text: string) => Buffer.from(text, 'utf8').toString('base64');

/** Wraps a value in `levels` nested lists. */
const nested = (levels: number, inside: unknown): unknown => Array.from({ length: levels }).reduce((value) => [value], inside);
const KEY = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5 bob@h';

const WEBHOOK = '/cluster/notifications/endpoints/webhook';
const QEMU = '/nodes/{node}/qemu/{vmid}/config';
const LXC = '/nodes/{node}/lxc/{vmid}/config';

/** The expected output and redaction count for each field value. */
const CASES: readonly (readonly [template: string, field: string, value: unknown, shown: unknown, redacted: number])[] = [
  // Secret fields, whatever the shape of their value
  ['/x', 'password', ['', 'no', 0, 1, null, true, 2, 'a'], ['', 'no', 0, 1, null, true, HIDDEN, HIDDEN], 2],
  ['/x', 'password', { a: { b: 'c' }, d: [] }, { a: { b: HIDDEN }, d: [] }, 1],
  ['/x', 'password', HIDDEN, HIDDEN, 0],
  ['/x', 'password', nested(32, 0), nested(32, 0), 0],
  ['/x', 'password', nested(33, 0), nested(32, HIDDEN), 1],
  // Webhooks
  [WEBHOOK, 'url', 'https://h.example:8443/', 'https://h.example:8443/', 0],
  [WEBHOOK, 'url', 'https://h.example', 'https://h.example', 0],
  [WEBHOOK, 'url', 'https://[fd00::1]:8443', 'https://[fd00::1]:8443', 0],
  [WEBHOOK, 'url', 'https://h.example/x', `https://h.example/${HIDDEN}`, 1],
  [WEBHOOK, 'url', 'https://h.example?x', `https://h.example/${HIDDEN}`, 1],
  [WEBHOOK, 'url', 'https://bob@h.example/', `https://h.example/${HIDDEN}`, 1],
  [WEBHOOK, 'url', 'https://bob:a/b@h.example/', `https://${HIDDEN}`, 1],
  [WEBHOOK, 'url', 'https://a$b/', `https://${HIDDEN}`, 1],
  [WEBHOOK, 'url', 'hook', HIDDEN, 1],
  [WEBHOOK, 'url', 'a https://h.example/', HIDDEN, 1],
  [WEBHOOK, 'url', '', '', 0],
  [WEBHOOK, 'url', HIDDEN, HIDDEN, 0],
  [WEBHOOK, 'url', ['https://h.example', 'hook'], ['https://h.example', HIDDEN], 1],
  [WEBHOOK, 'header', 'name=X-Key,value=abcd', `name=X-Key,value=${HIDDEN}`, 1],
  [WEBHOOK, 'header', 'value=abcd,name=X-Key', `name=X-Key,value=${HIDDEN}`, 1],
  [WEBHOOK, 'header', 'value=abcd', HIDDEN, 1],
  [WEBHOOK, 'header', [{ name: 'X', value: 'abcd' }], [{ name: 'X', value: HIDDEN }], 1],
  [WEBHOOK, 'header', 5, HIDDEN, 1],
  [WEBHOOK, 'secret', ['name=A', 'name=B,value=abcd'], ['name=A', `name=B,value=${HIDDEN}`], 1],
  // Paths, fingerprints and markers (`autogen`, `x`) are kept; keys are hidden
  ['/storage', 'keyring', '/etc/pve/priv/a.keyring', '/etc/pve/priv/a.keyring', 0],
  ['/storage', 'keyring', '/etc/a key=AQx', HIDDEN, 1],
  ['/storage', 'keyring', 'AQx/y', HIDDEN, 1],
  ['/storage', 'encryption-key', 'autogen', 'autogen', 0],
  ['/storage', 'encryption-key', 'aa:bb', 'aa:bb', 0],
  ['/storage', 'encryption-key', 'aa:bb:', HIDDEN, 1],
  ['/storage', 'encryption-key', `${'aa:'.repeat(40)}bb`, HIDDEN, 1],
  ['/access/users', 'keys', 'x', 'x', 0],
  ['/access/users', 'keys', 'x!oath', 'x!oath', 0],
  ['/access/users', 'keys', 'x!oath JBSWY3DP', HIDDEN, 1],
  ['/access/users', 'keys', 'JBSWY3DPx', HIDDEN, 1],
  ['/storage', 'encryption-key', 'key:aa:bb', HIDDEN, 1],
  ['/access/domains/{realm}', 'tfa', 'type=yubico,id=7,key=abc=,step=30', `type=yubico,id=${HIDDEN},key=${HIDDEN},step=30`, 2],
  ['/cluster/options', 'http_proxy', 'http://bob:p@ss/w#rd?x@proxy:3128/', `http://${HIDDEN}@proxy:3128/`, 1],
  ['/cluster/options', 'http_proxy', 'http://bob:12/ab cd@proxy:3128/', `http://${HIDDEN}@proxy:3128/`, 1],
  ['/cluster/options', 'http_proxy', 'http://proxy/?token=abc123XYZ', `http://proxy/?token=${HIDDEN}`, 1],
  ['/cluster/options', 'http_proxy', 'http://a:b@proxy/?token=abc123XYZ', `http://${HIDDEN}@proxy/?token=${HIDDEN}`, 2],
  ['/cluster/options', 'http_proxy', 'http://proxy:3128/', 'http://proxy:3128/', 0],
  ['/nodes/{node}/subscription', 'key', 'pve2c-0123456789', `pve2c-${HIDDEN}`, 1],
  ['/nodes/{node}/subscription', 'key', 'x-0123456789', HIDDEN, 1],
  ['/nodes/{node}/subscription', 'key', 'pbs-0123456789', `pbs-${HIDDEN}`, 1],
  ['/nodes/{node}/subscription', 'key', 'pmgc-0123456789', `pmgc-${HIDDEN}`, 1],
  ['/nodes/{node}/subscription', 'key', 'key-pve2c-0123456789', HIDDEN, 1],
  [
    QEMU,
    'sshkeys',
    [KEY, 5],
    [{ type: 'ssh-ed25519', fingerprint: expect.stringContaining('SHA256:'), comment: 'bob@h' }, HIDDEN],
    1,
  ],
  [
    QEMU,
    'sshkeys',
    `${KEY}\n-----BEGIN PRIVATE KEY-----\nx\n-----END PRIVATE KEY-----\n${KEY} password: hunter2`,
    [
      expect.objectContaining({ type: 'ssh-ed25519' }),
      { type: 'private key', fingerprint: null, comment: HIDDEN },
      expect.objectContaining({ comment: `bob@h password: ${HIDDEN}` }),
    ],
    2,
  ],
  // Environment variables and headers: only their names are shown
  [LXC, 'env', 'A=1\0\0B_2=x=y%00"C=3\0-d=4\0E', `A=${HIDDEN} B_2=${HIDDEN} C=${HIDDEN} ${HIDDEN} ${HIDDEN}`, 5],
  [LXC, 'env', ' A =1\0B"=2\0=3', `A=${HIDDEN} ${HIDDEN} ${HIDDEN}`, 3],
  [LXC, 'lxc', 'lxc.environment = A=1', `lxc.environment = A=1`, 0],
  [
    LXC,
    'lxc',
    ['lxc.environment.runtime=A=1', 'lxc.environment  =  A=1'],
    [`lxc.environment.runtime=A=${HIDDEN}`, `lxc.environment  =  A=${HIDDEN}`],
    2,
  ],
  [LXC, 'lxc', ['# lxc.environment = A=1', 5, ['lxc.a', 5], [5, 'a']], ['# lxc.environment = A=1', 5, ['lxc.a', 5], [5, 'a']], 0],
  [LXC, 'lxc', [['x.lxc.environment', 'A=1']], [['x.lxc.environment', 'A=1']], 0],
  [LXC, 'lxc', ['lxc.environment = A=1', 'lxc.idmap = u 0 1'], [`lxc.environment = A=${HIDDEN}`, 'lxc.idmap = u 0 1'], 1],
  [
    LXC,
    'lxc',
    [
      ['lxc.environment', 'A=1'],
      ['x.password', 'abc'],
      ['lxc.a', 'b'],
    ],
    [
      ['lxc.environment', `A=${HIDDEN}`],
      ['x.password', HIDDEN],
      ['lxc.a', 'b'],
    ],
    2,
  ],
  ['/cluster/acme/plugins', 'data', 'A=1\r\n \r\nB=2', `A=${HIDDEN} B=${HIDDEN}`, 2],
  ['/cluster/acme/plugins', 'data', base64('A=1\nB=2'), `A=${HIDDEN} B=${HIDDEN}`, 2],
  ['/x', 'otel-headers', base64('{"X-Key":"a","b c":"d"}'), `X-Key=${HIDDEN}`, 2],
  ['/x', 'otel-headers', base64('["a"]'), HIDDEN, 1],
  ['/x', 'otel-headers', 'X-Key: a', HIDDEN, 1],
  ['/x', 'otel-headers', base64('null'), HIDDEN, 1],
  ['/x', 'consent-text', base64('password: hunter2'), `password: ${HIDDEN}`, 1],
  ['/x', 'consent-text', 'password: hunter2', `password: ${HIDDEN}`, 1],
  // Mount options, plain or percent-encoded
  ['/storage', 'options', 'vers=3,cred=/root/x,pass=a', `vers=3,cred=${HIDDEN},pass=${HIDDEN}`, 2],
  ['/storage', 'options', 'vers%3D3%2Cpassword%3Da', `vers=3,password=${HIDDEN}`, 1],
  ['/storage', 'options', 'vers%3D3', 'vers%3D3', 0],
  ['/storage', 'options', 'user=ann%40ducks,vers=3,pass=a', `user=ann%${HIDDEN},vers=3,pass=${HIDDEN}`, 2],
  ['/storage', 'options', 'username=ann%vault', `username=ann%${HIDDEN}`, 1],
  ['/storage', 'options', 'user=007%vault', `user=007%${HIDDEN}`, 1],
  ['/storage', 'username', 'ann%vault', `ann%${HIDDEN}`, 1],
  ['/storage/{storage}', 'username', 'ann%vault', `ann%${HIDDEN}`, 1],
  ['/storage', 'username', 'ann password=vault9', `ann password=${HIDDEN}`, 1],
  ['/storage', 'username', 'ann@pbs!pve', 'ann@pbs!pve', 0],
  // SMBIOS
  [QEMU, 'smbios1', 'uuid=u,serial=ds=nocloud;s=http://h/x?token', `uuid=u,serial=ds=nocloud;s=http://h/x?${HIDDEN}`, 1],
  [QEMU, 'smbios1', 'sku=io.systemd.credential.binary:a=b', `sku=io.systemd.credential.binary:a=${HIDDEN}`, 1],
  [
    QEMU,
    'smbios1',
    `base64=1,x,sku=${base64('io.systemd.credential.binary:a=b')},family=${base64('f')},uuid=u`,
    `base64=1,x,sku=${HIDDEN},family=${base64('f')},uuid=u`,
    1,
  ],
  [QEMU, 'args', '-vnc  :1', '-vnc  :1', 0],
  [QEMU, 'args', '-vnc :1 -unknown-thing x --daemonize "-a b"', `-vnc :1 ${HIDDEN} --daemonize ${HIDDEN}`, 2],
];

it.each(CASES)('%s: %s %j is shown as %j', (template, field, value, shown, redacted) => {
  const result = redactPve(template, { data: { [field]: value } });
  expect(result.value.data).toEqual({ [field]: shown });
  expect(result.redacted).toBe(redacted);
});

/** Plain-text responses. `⟪x⟫` marks what must be hidden. */
const TEXTS: readonly (readonly [template: string, text: string])[] = [
  [
    '/nodes/{node}/qemu/{vmid}/cloudinit/dump',
    'chpasswd:\n  expire: false\n  list:\n    - bob:⟪x1⟫\n    - "eve:⟪x2"⟫\nusers:\n  - name: bob\n  - a:b\n',
  ],
  [
    '/nodes/{node}/qemu/{vmid}/cloudinit/dump',
    'chpasswd:\n  list: "bob:⟪x1"⟫\n\n  users:\n  - name: eve\n    password: ⟪x2⟫\n    type: text\nruncmd:\n  - a:b\n',
  ],
  ['/nodes/{node}/qemu/{vmid}/cloudinit/dump', '- hashed_passwd: ⟪x1⟫\npassword: null\nadmin_pass = ⟪x2⟫\ninstance-id: ⟪abc⟫\n'],
  [
    '/nodes/{node}/vzdump/extractconfig',
    '#plain note\ncores: 2\ncipassword: ⟪abc⟫\nlxc.environment.runtime: ⟪A=b⟫\nenvironment: x\nenv:\n',
  ],
  [
    '/nodes/{node}/ceph/cfg/raw',
    '[client]\n\tkey = ⟪AQx⟫\n\tkeyring = /etc/a/b\n\tauth_client_required = cephx\n\t# secret = ⟪x⟫\n\trgw_secret = yes\n',
  ],
  [
    '/cluster/sdn/dry-run',
    '+ neighbor 10.0.0.1 password 8 ⟪x1⟫\n- enable secret ⟪"a b"⟫\n ip ospf message-digest-key 1 md5 ⟪x2⟫\n ip password authentication\n',
  ],
  [
    '/nodes/{node}/ceph/cfg/raw',
    'key  =  ⟪AQx⟫\nkey   ⟪AQy⟫\nsecret = ⟪a/etc/x/y⟫\nsecret = ⟪/etc/x/y z⟫\nsecret = ⟪xyes⟫\nsecret = ⟪no1x⟫\nsecret = yes \nx y\n',
  ],
  [
    '/nodes/{node}/qemu/{vmid}/cloudinit/dump',
    ' x instance-id: a\ninstance-id: a b\n  instance-id:   ⟪abc⟫  \npassword: ⟪nullx⟫\npassword: ⟪xnull⟫\npassword: null  \n',
  ],
  ['/nodes/{node}/vzdump/extractconfig', ' cipassword  =   ⟪abc⟫\n# cipassword: ⟪abc1x⟫\nargs: -vnc :1,password=⟪abc⟫\n'],
  ['/nodes/{node}/apt/changelog', 'password: a note about passwords\n'],
];

it.each(TEXTS)('%s: %s', (template, text) => {
  const result = redactPve(template, { data: text.replace(/[⟪⟫]/g, '') });
  const shown = text.replace(/⟪[^⟫]*⟫/g, HIDDEN);
  expect(result.value.data).toBe(shown);
  expect(result.redacted).toBe(shown.split(HIDDEN).length - 1);
});
