import { expect, test } from 'vitest';
import { scrubSmbios } from './smbios.ts';

const HIDDEN = '[redacted]';
const base64 = (text: string) => Buffer.from(text).toString('base64');

test.each([
  ['uuid=7c9e6679-7425-40de-944b-e07fc1f90ae7,serial=A1', undefined, 0],
  ['serial=ds=nocloud;s=http://h/a?x=1', `serial=ds=nocloud;s=http://h/a?${HIDDEN}`, 1],
  ['serial=io.systemd.credential:a=x', `serial=io.systemd.credential:${HIDDEN}`, 1],
  ['password=x', `password=${HIDDEN}`, 1],
  [
    `uuid=7c9e6679-7425-40de-944b-e07fc1f90ae7,base64=1,serial=${base64('http://h/?x')},sku=${base64('A 1')}`,
    `uuid=7c9e6679-7425-40de-944b-e07fc1f90ae7,base64=1,serial=${HIDDEN},sku=${base64('A 1')}`,
    1,
  ],
  [`serial=${base64('http://h/?x')},sku=${base64('http://h/?y')},base64=1`, `serial=${HIDDEN},sku=${HIDDEN},base64=1`, 2],
  // A value that isn't base64 despite `base64=1`, and a key without a value
  ['base64=1,serial=!,x', undefined, 0],
  [`base64=10,serial=${base64('http://h/?x')}`, undefined, 0],
])('%j is shown as %j', (text, shown = text, redacted) => {
  expect(scrubSmbios(text)).toEqual({ text: shown, redacted });
});
