import { expect, test } from 'vitest';
import { isHarmless, looksLikePassword } from './harmless.ts';

test.each([
  // States and placeholders
  ['', '', true],
  ['expired', 'expired', true],
  ['Expired.', 'Expired. Renew it', true],
  ['expiredx', 'expiredx', false],
  ['xexpired', 'xexpired', false],
  ['[redacted]', '[redacted]', true],
  ['a[redacted]', 'a[redacted]', false],
  ['---', '---', true],
  [':---:', ':---:', true],
  ['....', '....', true],
  ['.', '.', false],
  ['****', '****', true],
  ['**', '**', false],
  ['xxxx', 'xxxx', true],
  ['xxxxy', 'xxxxy', false],
  ['<your token>', '<your token>', true],
  ['<aB3$x>', '<aB3$x>', false],
  ['{{ password }}', '{{ password }}', true],
  ['$PASSWORD', '$PASSWORD', true],
  ['$'.concat('{PASSWORD}'), '$'.concat('{PASSWORD}'), true],
  ['$pass1x', '$pass1x', true],
  ['%PASSWORD%', '%PASSWORD%', true],
  // Messages and sentences
  ['property', 'property is missing', true],
  ['value', 'value must be shorter', true],
  ['value', 'value hunter2', false],
  ['authentication', 'authentication failure', true],
  ['see', 'see the wiki', true],
  ['see', 'see kx82ja', false],
  ['siehe', 'siehe Wiki', true],
  ['seesaw', 'seesaw and more', false],
  ['hunter2', 'hunter2', false],
  // Too long to be a placeholder
  ['$A'.padEnd(257, 'A'), '$A'.padEnd(257, 'A'), false],
])('%j, in %j, is harmless: %j', (value, rest, harmless) => {
  expect(isHarmless(value, rest)).toBe(harmless);
});

test.each([
  ['kx82ja', true],
  ['Winter#2023', true],
  ['"kx82ja",', true],
  ['(p$ssword)', true],
  ['1a2b', false],
  ['12345', false],
  ['#####', false],
  ['password', false],
  ['pve1', false],
  ['DL380', false],
  ['2024-05-01', false],
  ['512MiB', false],
  ['100%', false],
  ['10.0.0.1', false],
  ['v1.2.3-rc1', false],
  ['h1.example.org', false],
  ['bob@h1.example', false],
  ['/etc/x1y', false],
  ['./a1b', false],
  ['--a1b2c', false],
  ['http://h/1a', false],
  ['aa:bb:cc:dd:ee', false],
])('%j looks like a password: %j', (word, madeUp) => {
  expect(looksLikePassword(word)).toBe(madeUp);
});
