import { expect, test } from 'vitest';
import { parseNtfyAddress } from './ntfy-address.ts';

test.each([
  ['https://ntfy.example.com', 'https://ntfy.example.com/random'],
  ['HTTPS://Ntfy.example.com/My_topic-1/', 'https://ntfy.example.com/My_topic-1'],
  ['ntfy.example.com', 'https://ntfy.example.com/random'],
  ['nas:2586/lab', 'https://nas:2586/lab'],
  ['http://[::1]:2586/', 'http://[::1]:2586/random'],
])('%s is saved as %s', (typed, saved) => {
  expect(parseNtfyAddress(typed, 'random').url?.href).toBe(saved);
});

test.each([
  ['my-topic', 'an address such as'],
  ['a.example.com,b.example.com', 'an address such as'],
  ['file:///topic', 'an address such as'],
  ['https://example.com:port/a', 'an address such as'],
  ['https://example.com/a\ninsecure', 'an address such as'],
  ['https://{a,b}.example.com/a', 'an address such as'],
  ['https://me:secret@example.com/a', 'login'],
  ['https://example.com/a?auth=1', '?'],
  ['https://example.com/a#1', '#'],
  ['https://example.com/a[1-9]', "topic's name"],
  ['https://example.com/"a"', "topic's name"],
  ['https://example.com/a/b', "topic's name"],
  [`https://example.com/${'a'.repeat(65)}`, "topic's name"],
])('%j is refused', (typed, reason) => {
  expect(parseNtfyAddress(typed, 'random')).toEqual({ fault: expect.stringContaining(reason) });
});
