import fc from 'fast-check';
import { expect, test } from 'vitest';
import { parseEnvironmentFile } from './environment-file.ts';

test.each<[string, Record<string, string>]>([
  ['PROXMOX_URL=https://pve1:8006 # the first node\n', { PROXMOX_URL: 'https://pve1:8006' }],
  ['PROXMOX_URL="https://pve1:8006"\n', { PROXMOX_URL: 'https://pve1:8006' }],
  ["export PROXMOX_TOKEN_ID='mcp@pve!a'\r\nPROXMOX_TIMEOUT = 5\r\n", { PROXMOX_TOKEN_ID: 'mcp@pve!a', PROXMOX_TIMEOUT: '5' }],
  ['# PROXMOX_URL\n#PROXMOX_URL=x\n\nOTHER=1\n', { OTHER: '1' }],
  ['', {}],
  ['A=1\n  \n  # note\n\tB=2\nexport  C=3\n# D=4', { A: '1', B: '2', C: '3' }],
  ['A=1\rB=2\r', { A: '1', B: '2' }],
  ['PROXMOX_TIMEOUT=30#seconds', { PROXMOX_TIMEOUT: '30' }],
  ['PROXMOX_CA_FILE="C:\\new\\ca.pem"', { PROXMOX_CA_FILE: 'C:\\new\\ca.pem' }],
  ['PROXMOX_URL=https://a:8006/#v1:0:18:::,https://b:8006/#v1:0 # both', { PROXMOX_URL: 'https://a:8006/,https://b:8006/' }],
  ['PROXMOX_URL=https://a #old,https://b', { PROXMOX_URL: 'https://a' }],
  ['PROXMOX_URL= #https://a,https://b', { PROXMOX_URL: ',https://b' }],
  ['KEY="first\nsecond line"\nB=2', { KEY: '"first', B: '2' }],
])('%j is read as %j', (text, env) => {
  expect(parseEnvironmentFile(text).value?.env).toEqual(env);
});

test.each([
  ['PROXMOX_VERIFY_TLS true\nPROXMOX_URL=https://pve1', 'PROXMOX_VERIFY_TLS'],
  ['PROXMOX_URL=https://pve1\nPROXMOX_TLS_FINGERPRINT', 'PROXMOX_TLS_FINGERPRINT'],
  ['PROXMOX_TOKEN_SECRET: c0ffee00-1234-4abc-8def-5ec2e75ec2e7', 'PROXMOX_TOKEN_SECRET'],
  ['c0ffee00-1234-4abc-8def-5ec2e75ec2e7\nPROXMOX_URL=https://pve1', 'line 1 has no "="'],
  ['\n$env:PROXMOX_TOKEN_SECRET="c0ffee00"', 'line 2 is a PowerShell'],
  ['PROXMOX_TOKEN_SECRET="c0ffee00\nPROXMOX_URL=https://pve1', 'PROXMOX_TOKEN_SECRET'],
])('%j is rejected because a setting would be lost', (text, word) => {
  const { fault } = parseEnvironmentFile(text);
  expect(fault?.what).toContain(word);
  expect(JSON.stringify(fault)).not.toContain('c0ffee');
});

test('a variable set twice keeps its last value, and both lines are reported', () => {
  expect(parseEnvironmentFile('PROXMOX_TIMEOUT=5\nPROXMOX_TIMEOUT=5\n\nPROXMOX_TIMEOUT=9').value).toEqual({
    env: { PROXMOX_TIMEOUT: '9' },
    repeated: [{ name: 'PROXMOX_TIMEOUT', line: 4, earlier: 2 }],
  });
});

test('layout never changes the values', () => {
  const blank = fc.constantFrom('', ' ', '\t', '  ', '\u00a0');
  const line = fc.record({
    value: fc.stringMatching(/^[\w@!:/.=\\-]{0,20}$/),
    quote: fc.constantFrom('', '"', "'"),
    prefix: fc.constantFrom('', 'export ', 'export  '),
    blank,
    comment: fc.constantFrom('', ' # a "note"=1'),
    end: fc.constantFrom('\n', '\r\n', '\n \n', '\n  # X=1\n'),
  });
  const holds = fc.property(fc.array(line), (lines) => {
    const text = lines.map(
      (l, i) => `${l.blank}${l.prefix}V${i}${l.blank}=${l.blank}${l.quote}${l.value}${l.quote}${l.comment}${l.end}`,
    );
    expect(parseEnvironmentFile(text.join('')).value?.env).toEqual(Object.fromEntries(lines.map((l, i) => [`V${i}`, l.value])));
  });
  fc.assert(holds, { seed: 1 });
});
