/** GitHub's attestation refuses a bill of materials without a serial number, and a random one would make each build differ. */
import { expect, it } from 'vitest';
import { formatSbom } from '../../../dev/build/third-party.ts';

const zod = (version: string) => ({ name: 'zod', version, license: 'MIT', text: '' });
const serialNumberWith = (version: string) => JSON.parse(formatSbom([zod(version)])).serialNumber;

it('the serial number is a UUID, with its version and variant', () => {
  const versions = Array.from({ length: 20 }, (_, minor) => `4.${minor}.0`);
  for (const version of versions)
    expect(serialNumberWith(version)).toMatch(/^urn:uuid:[0-9a-f]{8}-[0-9a-f]{4}-5[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/);
});

it('it changes with the content, and with nothing else', () => {
  expect(formatSbom([zod('4.0.0')])).toBe(formatSbom([zod('4.0.0')]));
  expect(serialNumberWith('4.0.0')).not.toBe(serialNumberWith('4.0.1'));
});
