import { readFileSync } from 'node:fs';

/** Returns this process's peak memory. On Linux, `maxRSS` won't do: a child starts with its parent's size as its peak. */
export function readPeakMiB() {
  if (process.platform !== 'linux') return process.resourceUsage().maxRSS / 1024;
  const [, kib] = /^VmHWM:\s+(\d+)/m.exec(readFileSync('/proc/self/status', 'utf8'));
  return Number(kib) / 1024;
}
