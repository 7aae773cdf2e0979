import { tmpdir } from 'node:os';
import { expect, test } from 'vitest';
import { isStream, pathForCluster } from './page-paths.ts';

test.each([
  ['report.html', 'report.lab.html'],
  ['out/daily.2026.htm', 'out/daily.2026.lab.htm'],
  ['report.txt', 'report.lab.txt'],
  ['example.com/report', 'example.com/report.lab'],
  ['../.report', '../.report.lab'],
  ['/dev/shm/report.html', '/dev/shm/report.lab.html'],
  ['reports/', 'reports/'],
  [tmpdir(), tmpdir()],
])('the page beside %s is %s', (path, expected) => {
  expect([pathForCluster(path, 'lab'), isStream(path)]).toEqual([expected, false]);
});

test.skipIf(process.platform === 'win32')('all clusters can share /dev/null, but no other device', () => {
  expect(pathForCluster('/dev/null', 'lab')).toBe('/dev/null');
  const streams = ['/dev/stdout', '/dev/stdin', '/dev/fd/63', '/dev/zero'];
  expect(['/dev/null', ...streams].filter(isStream)).toEqual(streams);
});
