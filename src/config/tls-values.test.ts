import { createSecureContext } from 'node:tls';
import { beforeAll, describe, expect, test } from 'vitest';
import { makeCertificates } from '../../test/support/settings.ts';
import { parseCaPem, parseFingerprints, parseServername } from './tls-values.ts';

const BYTES = Array.from({ length: 32 }, (_, index) => (index * 7 + 3).toString(16).padStart(2, '0'));
const PIN = BYTES.join(':').toUpperCase();

describe('CA file', () => {
  let certificates: Awaited<ReturnType<typeof makeCertificates>>;
  beforeAll(async () => {
    certificates = await makeCertificates();
  });

  test('a CA, a CA bundled with other certificates, and a self-signed certificate are accepted', () => {
    expect(parseCaPem(certificates.ca).value).toContain('BEGIN CERTIFICATE');
    expect(parseCaPem(certificates.selfSigned).fault).toBeUndefined();
    const both = parseCaPem(`words before\n${certificates.leaf}\nwords between\r\n${certificates.ca}`).value ?? '';
    expect(both.match(/BEGIN/g)).toHaveLength(2);
    expect(both).not.toContain('words');
    expect(() => createSecureContext({ ca: both })).not.toThrow();
  });

  test('Windows line endings are accepted', () => {
    expect(parseCaPem(certificates.ca.replace(/\r?\n/g, '\r\n')).fault).toBeUndefined();
  });

  test.each<[string, () => string, string]>([
    ['an empty file', () => '', 'no PEM certificate'],
    ['HTML', () => '<html>', 'no PEM certificate'],
    ['a key', () => certificates.key, 'private key'],
    ['a certificate and its key', () => certificates.ca + certificates.key, 'private key'],
    ['a server certificate', () => certificates.leaf, 'only a server certificate'],
    ['a broken certificate', () => certificates.ca.replace(/\n.{20}/, '\nAAAAAAAAAAAAAAAAAAAA'), "can't be read (number 1)"],
    ['a truncated certificate', () => certificates.ca.slice(0, 200), 'no PEM certificate'],
    [
      'a broken second certificate',
      () => `${certificates.ca}\n-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----`,
      "can't be read (number 2)",
    ],
  ])('%s is rejected', (_, text, word) => {
    const { fault } = parseCaPem(text());
    expect(fault?.what).toContain(word);
    expect(fault?.accepts).toContain('pve-root-ca.pem');
  });
});

describe('fingerprints', () => {
  test.each([
    PIN,
    PIN.toLowerCase(),
    BYTES.join(''),
    ` ${PIN} `,
    `sha256 Fingerprint=${PIN}`,
    `SHA256:${PIN}`,
    `SHA-256: ${BYTES.join('')}`,
  ])('%s is accepted', (text) => {
    expect(parseFingerprints([text])).toEqual({ value: [PIN] });
  });

  test('duplicates are removed, and the order is kept', () => {
    const other = `FF${PIN.slice(2)}`;
    expect(parseFingerprints([other, PIN, PIN.toLowerCase()])).toEqual({ value: [other, PIN] });
  });

  test.each([
    ['', 'is empty'],
    [BYTES.slice(0, 20).join(':'), 'SHA-1'],
    [BYTES.slice(0, 20).join(''), 'SHA-1'],
    [BYTES.slice(0, 16).join(':'), '32 hex digits'],
    [PIN.slice(0, -1), 'not a fingerprint'],
    [`${PIN}:00`, '66 hex digits'],
    ['SHA256:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=', 'not a fingerprint'],
    ['none', 'not a fingerprint'],
  ])('%j is rejected', (text, word) => {
    expect(parseFingerprints([text]).fault?.what).toContain(word);
    expect(parseFingerprints([PIN, text]).fault?.what).toContain('entry 2 of 2');
  });
});

describe('server name', () => {
  test('a host name is converted to lower case', () => {
    expect(parseServername('PVE1.Example.com')).toEqual({ value: 'pve1.example.com' });
    expect(parseServername('pve1')).toEqual({ value: 'pve1' });
  });

  test.each([
    ['10.0.0.1', 'address'],
    ['2001:db8::1', 'address'],
    ['[::1]', 'address'],
    ['pve1:8006', 'host name'],
    ['https://pve1', 'host name'],
    ['-pve', 'host name'],
    ['pve..lan', 'host name'],
    [`${'a'.repeat(64)}.lan`, 'host name'],
    ['*.example.com', 'host name'],
  ])('%s is rejected', (text, word) => {
    expect(parseServername(text).fault?.what).toContain(word);
  });
});
