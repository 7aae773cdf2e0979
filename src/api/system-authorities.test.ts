import tls from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { authoritiesOf } from './tls.ts';

function replace(object: object, key: string, value: unknown): void {
  const before = Object.getOwnPropertyDescriptor(object, key) ?? { value: undefined };
  Object.defineProperty(object, key, { value, configurable: true });
  onTestFinished(() => void Object.defineProperty(object, key, before));
}

test.each([
  ['linux', (store) => [store], undefined, ['default', 'system']],
  ['linux', (store) => [store], 'own', 'own'],
  ['linux', undefined, undefined, undefined],
  ['darwin', (store) => [store], undefined, undefined],
])('on %s, case %# trusts the right CAs', (platform, readStore, caPem, trusted) => {
  replace(process, 'platform', platform);
  replace(tls, 'getCACertificates', readStore);
  expect(authoritiesOf({ verify: true, fingerprints: [], caPem })).toEqual(trusted);
});
