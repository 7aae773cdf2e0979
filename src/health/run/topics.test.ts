import { expect, test } from 'vitest';
import { onObject } from '../../findings/finding.ts';
import { isHangingBackup } from './topics.ts';

test.each([
  ['PVE-T03', 'vzdump 100', true],
  ['PVE-B14', 'vzdump-nightly', false],
])('whether %s on "%s" is a backup that hangs: %s', (id, name, expected) => {
  expect(isHangingBackup({ check: { id }, finding: { on: onObject(name, { node: 'pve1' }) } })).toBe(expected);
});
