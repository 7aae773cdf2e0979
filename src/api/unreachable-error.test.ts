import { expect, it, onTestFinished } from 'vitest';
import { pve } from '../pve/api/product.ts';
import { TransportError, transportError } from './transport-error.ts';
import { suggestProxyPort, unreachableError } from './unreachable-error.ts';

function hintOn(platform: string, codes: readonly string[]): string {
  const real = process.platform;
  Object.defineProperty(process, 'platform', { value: platform });
  onTestFinished(() => void Object.defineProperty(process, 'platform', { value: real }));
  const errors = codes.map((code) => transportError(Object.assign(new Error(code), { code }), pve.help));
  const failures = errors
    .filter((error) => error instanceof TransportError)
    .map((error) => ({ url: new URL('https://pve1.example.com:8006'), error }));
  return String(unreachableError(pve, failures).hint);
}

it.each([
  ['darwin', ['EHOSTUNREACH'], true],
  ['darwin', ['ENOTFOUND', 'EHOSTUNREACH'], true],
  ['darwin', ['ECONNREFUSED'], false],
  ['linux', ['EHOSTUNREACH'], false],
])('on %s, %j names the Local Network permission: %s', (platform, codes, isNamed) => {
  const hint = hintOn(platform, codes);
  expect(hint.includes('Local Network')).toBe(isNamed);
  expect(hint).toContain('firewall');
});

it.each([
  ['https://pve1:8006', true],
  ['https://pve1:443', false],
  ['https://pve1:8443', false],
])('no connection to %s suggests :443: %s', (url, isSuggested) => {
  const { hint } = unreachableError(pve, [{ url: new URL(url), error: new TransportError('connect', 'connection refused') }]);
  expect(String(hint).includes(':443')).toBe(isSuggested);
});

it("doesn't take a URL with the product's port for one without a port", () => {
  expect(suggestProxyPort([new URL('https://pbs1:8007')], 8007)).toMatch(/^(?!.*without a port).*:443/);
});
