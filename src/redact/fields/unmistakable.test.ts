import { expect, test } from 'vitest';
import { closesPrivateKey, opensPrivateKey, scrubUnmistakable } from './unmistakable.ts';

const HIDDEN = '[redacted]';
const BEGIN = '-----BEGIN RSA PRIVATE KEY-----';
const END = '-----END RSA PRIVATE KEY-----';
const LINE = 'MIIEpAIBAAKCAQEA';

test.each([
  [BEGIN, true, false],
  [`a ${BEGIN} ${LINE}`, true, false],
  [END, false, true],
  [`${END} ${BEGIN}`, true, true],
  [`${BEGIN}${LINE}${END}`, false, true],
  ['-----BEGIN PGP PRIVATE KEY BLOCK-----', true, false],
  ['-----BEGIN CERTIFICATE-----', false, false],
  ['the PRIVATE KEY', false, false],
])('%j opens a private key: %j, closes one: %j', (line, opens, closes) => {
  expect([opensPrivateKey(line), closesPrivateKey(line)]).toEqual([opens, closes]);
});

test.each([
  [`a ${BEGIN}\n${LINE}\n${END} b`, `a ${HIDDEN} b`, 1],
  [`${BEGIN}x${END} a ${BEGIN}y${END} b`, `${HIDDEN} a ${HIDDEN} b`, 2],
  // An END line without a BEGIN line, and a BEGIN line inside a key
  [`${END} a ${BEGIN}x${END} b`, `${END} a ${HIDDEN} b`, 1],
  [`${BEGIN} ${BEGIN} x ${END} b`, `${HIDDEN} b`, 1],
  // A key without its END line: the lines that look like part of it are hidden, too
  [`${BEGIN}\n${LINE}\n  ${LINE}\nthe end`, `${HIDDEN}\nthe end`, 1],
  [`${BEGIN} and more`, `${HIDDEN} and more`, 1],
  [`${BEGIN}\n${LINE}\n${'x '.repeat(16_400)}${END}`, `${HIDDEN}\n${'x '.repeat(16_400)}${END}`, 1],
  ['the PRIVATE KEY', 'the PRIVATE KEY', 0],
])('only private keys are hidden: case %#', (text, shown, redacted) => {
  expect(scrubUnmistakable(text)).toEqual({ text: shown, redacted });
});

test.each(['me@pve!sync=', 'me@pbs!sync:', 'me%40pbs!sync%3A'])('the secret after the token id %s is hidden', (id) => {
  const { text } = scrubUnmistakable(`uses ${id}0a1b2c3d-1111-4222-8333-444455556666 daily`);
  expect(text).toBe(`uses ${id}${HIDDEN} daily`);
});
