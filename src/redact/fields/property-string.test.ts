import fc from 'fast-check';
import { expect, test } from 'vitest';
import { redactPropertyString } from './property-string.ts';

const HIDDEN = '[redacted]';

test.each([
  ['vers=3,password=x,soft', `vers=3,password=${HIDDEN},soft`, 1],
  ['password=x', `password=${HIDDEN}`, 1],
  ['a=1;secret=x;b=2', `a=1;secret=${HIDDEN};b=2`, 1],
  ['a=1&token=x&b=2', `a=1&token=${HIDDEN}&b=2`, 1],
  ['A=1\0TOKEN=x\0B=2', `A=1\0TOKEN=${HIDDEN}\0B=2`, 1],
  ['"password="x, y",soft', `"password=${HIDDEN},soft`, 1],
  ["password='x, y',soft", `password=${HIDDEN},soft`, 1],
  ['password=x,token=y', `password=${HIDDEN},token=${HIDDEN}`, 2],
  // A secret may contain a comma, so the text after the comma is also hidden unless it looks like another option
  ['password=x,y,soft', `password=${HIDDEN},soft`, 1],
  ['password=x,y,z', `password=${HIDDEN}`, 1],
  ['password=x,y=1', `password=${HIDDEN},y=1`, 1],
  ['password=x"y,ro', `password=${HIDDEN},ro`, 1],
  // Nothing to hide: flags, empty values, values that are already hidden, and other names
  ['password=1,token=no,secret= ,pass=', 'password=1,token=no,secret= ,pass=', 0],
  [`password=${HIDDEN},soft`, `password=${HIDDEN},soft`, 0],
  ['ip=192.0.2.1/24,bridge=vmbr0', 'ip=192.0.2.1/24,bridge=vmbr0', 0],
  ['PWD=/root HOME=/root', 'PWD=/root HOME=/root', 0],
  ['the password', 'the password', 0],
])('%j is shown as %j', (text, shown, redacted) => {
  expect(redactPropertyString(text)).toEqual({ text: shown, redacted });
});

test('a caller can decide which names are secret', () => {
  const result = redactPropertyString('a=x,b=y,c=z', (name, value) => name === 'a' || value === 'z');
  expect(result).toEqual({ text: `a=${HIDDEN},b=y,c=${HIDDEN}`, redacted: 2 });
});

test('in any property string, a secret is hidden and the properties around it are kept', () => {
  const anyPair = fc
    .tuple(fc.constantFrom('vers', 'bridge', 'size', 'file'), fc.stringMatching(/^[\w:/.-]{1,8}$/))
    .map((pair) => pair.join('='));
  const anySecret = fc.stringMatching(/^zQ7[\w!$%*+:/=.-]{0,12}$/);
  const anyPairs = fc.array(anyPair, { maxLength: 4 });
  const property = fc.property(
    anyPairs,
    anySecret,
    anyPairs,
    fc.constantFrom(',', ';', '&', ' ', '\0'),
    (before, secret, after, separator) => {
      const written = (value: string) => [...before, `password=${value}`, ...after].join(separator);
      expect(redactPropertyString(written(secret))).toEqual({ text: written(HIDDEN), redacted: 1 });
    },
  );
  fc.assert(property, { seed: 1, numRuns: 200 });
});
