import { expect, test } from 'vitest';
import { findingsOf } from '../../../test/support/findings-of.ts';

test('the headline names the release that is out of support', () => {
  expect(findingsOf('V04', { release: { major: 7, minor: 4, text: '7.4' } })).toMatchObject([
    { fault: 'release 7', headline: 'Proxmox VE 7 is no longer supported' },
  ]);
});
