import { expect, test } from 'vitest';
import { redactArgs } from './qemu-args.ts';

test.each([
  ['-device vfio-pci,x=1 -smbios type=11', '-device -smbios'],
  ['--device a -device b -vnc :1', '-device -vnc'],
  // An option's value must never be mistaken for an option name
  ['-set "-device -usb" -k \'-vga x\'', '-set -k'],
  ['-set a\\ -device -Device -nope -usb=1', '-set'],
])('%j is reduced to its option names %j', (args, options) => {
  expect(redactArgs(args)).toBe(`${options} [redacted]`);
});
