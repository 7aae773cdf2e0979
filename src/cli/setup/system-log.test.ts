import { expect, test, vi } from 'vitest';
import { reportSystemLogMismatch } from './system-log.ts';

test.each([true, false])("if the token's access is unknown, nothing is said; wanted: %s", (wantsSystemLog) => {
  const print = vi.fn();
  const steps = reportSystemLogMismatch({ warn: print, show: print }, { id: 'mcp@pve!a', wantsSystemLog }, undefined);
  expect([steps, print.mock.calls]).toEqual([[], []]);
});
