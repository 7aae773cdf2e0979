import fc from 'fast-check';
import { expect, it } from 'vitest';
import { redactPve } from '../../test/support/redact-pve.ts';

const runs = (numRuns: number) => ({ seed: 1, numRuns, unbiased: true });

const SECRET_NAMES =
  'password Password passwd cipassword secret client-key client_secret clientSecret api_key apiKey apikey token_secret access_token auth-key private-key psk wpa-psk passphrase credentials authkey truenas_api_key smb_password chap.secret bind-password db_password2 X-Api-Key'.split(
    ' ',
  );

const TEMPLATES = [
  '/nodes/{node}/qemu/{vmid}/config',
  '/nodes/{node}/lxc/{vmid}/pending',
  '/storage',
  '/cluster/options',
  '/access/domains/{realm}',
  '/cluster/sdn/ipams',
  '/cluster/notifications/endpoints/webhook',
  '/nodes/{node}/network',
  '/nodes/{node}/tasks/{upid}/log',
  '/cluster/resources',
  '/nobody/knows/{this}',
];

const base64 = (text: string) => Buffer.from(text, 'utf8').toString('base64');

const CHARACTERS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_.!$%^*+~';

/** A made-up secret that can't be mistaken for a boolean flag or a placeholder. */
const anySecret = fc
  .string({ unit: fc.constantFrom(...CHARACTERS), minLength: 12, maxLength: 12 })
  .map((middle) => `zQ7${middle}9x`);

/** Embeds the secret in one of the forms found in API responses, usually under a sensitive field name. */
function plant(name: string, secret: string, way: number): unknown {
  const ways: (() => unknown)[] = [
    () => ({ [name]: secret }),
    () => ({ [name]: [secret, secret] }),
    () => ({ [name]: { user: 'bob', inner: [secret] } }),
    () => ({ key: name, value: secret, pending: `${secret} ` }),
    () => ({ key: name, old: secret, new: secret }),
    () => ({ name, value: secret, section: 'global' }),
    () => ({ option: name, default: secret }),
    () => [[name, secret]],
    () => ({ lxc: [['lxc.environment', `${name}=${secret}`]] }),
    () => ({ env: `A=1\0${name}=${secret}%00B=2` }),
    () => ({ foo: `a=1,${name}=${secret},b=2` }),
    () => ({ foo: `a=1;${name}=${secret};b=2` }),
    () => ({ foo: `${name}=${secret}\0b=2` }),
    () => ({ foo: encodeURIComponent(`a=1,${name}=${secret}`) }),
    () => ({ foo: base64(`{"${name}":"${secret}"}`) }),
    () => ({ foo: `https://bob:${encodeURIComponent(secret)}@host.example/x` }),
    () => ({ foo: `https://host.example/x?a=1&${name.replaceAll('.', '_')}=${encodeURIComponent(secret)}` }),
    () => ({ description: `# notes\n\n${name}: ${secret}\nmore` }),
    () => ({ description: `{"${name}": "${secret}"}` }),
    () => ({ notes: `run --${name.replace(/[^\w-]/g, '-')} ${secret} now` }),
    () => ({ pending: { [name]: secret }, state: 'changed' }),
    () => ({ 'otel-headers': base64(JSON.stringify({ Authorization: `Bearer ${secret}` })) }),
    () => ({ header: [{ name: 'Authorization', value: base64(`Bearer ${secret}`) }] }),
    () => ({ args: `-device x -object secret,id=s,data=${secret}` }),
  ];
  return ways[way % ways.length]?.();
}

const anyNesting = fc.array(fc.constantFrom('object', 'array', 'pending'), { maxLength: 5 });

/** Nests a value inside harmless objects and arrays. */
function nest(value: unknown, levels: readonly string[]): unknown {
  return levels.reduce<unknown>((nested, level) => {
    if (level === 'object') return { id: 'qemu/100', data: nested, node: 'pve1' };
    return level === 'array' ? [{ vmid: 100, name: 'web' }, nested, 'x', null] : { pending: nested, value: 1 };
  }, value);
}

const anyTemplate = fc.constantFrom(...TEMPLATES);

it('lets no secret through, however it is nested and encoded', () => {
  const property = fc.property(
    anySecret,
    fc.constantFrom(...SECRET_NAMES),
    anyTemplate,
    fc.nat(),
    anyNesting,
    (secret, name, template, way, levels) => {
      const data = nest(plant(name, secret, way), levels);
      const { value, redacted, where } = redactPve(template, { data });
      const after = JSON.stringify([value, where]);
      const planted = JSON.stringify(data);
      const context = `${template} ${planted} -> ${after}`;
      expect(redacted, context).toBeGreaterThan(0);
      expect(after, context).not.toContain(JSON.stringify(secret).slice(1, -1));
      expect(after, context).not.toContain(encodeURIComponent(secret));
      // The same text has three base64 encodings, depending on its byte offset.
      for (const offset of [0, 1, 2]) {
        const whole = base64('x'.repeat(offset) + secret);
        expect(after, context).not.toContain(whole.slice(4, 16));
      }
    },
  );
  fc.assert(property, runs(6_000));
});

it('leaves responses without secrets unchanged, however they are nested', () => {
  const property = fc.property(anyTemplate, anyNesting, (template, levels) => {
    const data = nest({ cores: 2, keyboard: 'de', net0: 'virtio=BC:24:11:AA:BB:01,bridge=vmbr0', tokenid: 'secret' }, levels);
    const answer = { data };
    expect(redactPve(template, answer).value).toBe(answer);
  });
  fc.assert(property, runs(500));
});

it('survives random garbage', () => {
  const pieces = [
    'password',
    '=',
    ':',
    '"',
    "'",
    '`',
    '\n',
    '\0',
    '%00',
    '%',
    '://',
    '@',
    '-----BEGIN PRIVATE KEY-----',
    '$6$',
    'UPID:',
    '!',
    '[',
    ']',
    '<',
    '|',
    ' ',
    'x1',
    '\\',
    'chpasswd:',
    '  list: |',
    'token',
    '\ud800',
    '--',
  ];
  const templates = [
    ...TEMPLATES,
    '/nodes/{node}/qemu/{vmid}/cloudinit/dump',
    '/nodes/{node}/vzdump/extractconfig',
    '/nodes/{node}/ceph/cfg/raw',
  ];
  const garbage = fc.string({ unit: fc.constantFrom(...pieces), minLength: 1, maxLength: 30, size: 'max' });
  const property = fc.property(garbage, fc.constantFrom(...templates), fc.boolean(), (text, template, isBare) => {
    const once = redactPve(template, {
      data: isBare ? text : { description: text, foo: text, sshkeys: text, lxc: [[text, text]] },
    });
    expect(once.redacted).toBeGreaterThanOrEqual(0);
    expect(JSON.stringify(once.value)).toBeTypeOf('string');
  });
  fc.assert(property, runs(3_000));
});

it('handles huge input in linear time', () => {
  const list = Array.from({ length: 100_000 }, (_, i) => i);
  expect(redactPve('/x', { data: list }).value.data).toBe(list);
  const units =
    'x|token=|password: |password="|-----BEGIN PRIVATE KEY-----|PVEAPIToken=a!b=|http://a:b|chpasswd:\n|\n|password\t|pw for nas001 |admin/|(root:|ipmitool -P '.split(
      '|',
    );
  for (const unit of units) {
    const description = `${unit.repeat(100_000 / unit.length)}\npassword: hunter2`;
    expect(redactPve('/nodes/{node}/qemu/{vmid}/config', { data: { description } }).redacted).toBeGreaterThan(0);
  }
});
