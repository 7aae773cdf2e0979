import { expect, test } from 'vitest';
import { redactPve } from '../../../test/support/redact-pve.ts';
import { scrubLogText } from './log-text.ts';
import { scrubFreeText } from './scrub-text.ts';

const KEY = '3d0c7a52-91be-4f60-a8c4-5e7b2d19f6aa';

test.each([
  [`pings https://hc.example.com/${KEY} when done`, 'pings https://hc.example.com/[redacted] when done'],
  [`see [the check](HTTP://kuma.lan:3001/api/push/Zq81LmXw0P).`, 'see [the check](HTTP://kuma.lan:3001/api/push/[redacted]).'],
  ['https://files.example.com/get?s=Wm4Kp9Zt2Qx7Lr5Bv8&page=2', 'https://files.example.com/get?s=[redacted]&page=2'],
  [
    `one\nhttps://a.example/${KEY}\nhttps://b.example/${KEY}/fail`,
    'one\nhttps://a.example/[redacted]\nhttps://b.example/[redacted]/fail',
  ],
  [`ping_https://hc.example.com/${KEY}`, 'ping_https://hc.example.com/[redacted]'],
  [`https:\\/\\/hc.example.com\\/${KEY}`, 'https:\\/\\/hc.example.com\\/[redacted]'],
  ['copied to //ann%Maple-Snow-17@nas/scans', 'copied to //[redacted]@nas/scans'],
  ['through ann%Maple-Snow-17@proxy.lan:3128', 'through [redacted]@proxy.lan:3128'],
])('the key in %j is hidden in any text', (text, shown) => {
  expect(scrubFreeText(text)).toEqual({ text: shown, redacted: shown.split('[redacted]').length - 1 });
  expect(scrubFreeText(shown)).toEqual({ text: shown, redacted: 0 });
});

test.each([
  'https://wiki.example.com/page/app-01',
  'https://git.example.com/ops/web/commit/0b7e4c1d9a2f38566e1c7d40f9b3a85e2c6d1f07',
  'http://download.proxmox.com/debian/ceph-squid',
  '//nas/scans%20old',
])('%s stays', (text) => {
  expect(scrubFreeText(text)).toEqual({ text, redacted: 0 });
});

test("a volume that looks like a URL stays in a configuration, and only a log's rule is wider", () => {
  const data = { scsi1: 'local:100/SRV-4H8J2MZ6.vmdk,backup=0,size=40G' };
  expect(redactPve('/nodes/{node}/qemu/{vmid}/config', { data }).value.data).toEqual(data);
  expect(scrubFreeText(`hc.example.com/${KEY}`).redacted).toBe(0);
  expect(scrubLogText(`hc.example.com/${KEY}`).redacted).toBe(1);
});
