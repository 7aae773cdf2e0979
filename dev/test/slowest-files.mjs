// Prints the slowest test files in a report of Vitest's JSON reporter: node dev/test/slowest-files.mjs REPORT
import { readFileSync } from 'node:fs';
import { relative } from 'node:path';

const SHOWN_FILES = 20;

const { testResults } = JSON.parse(readFileSync(process.argv[2], 'utf8'));
const files = testResults.map(({ name, startTime, endTime }) => ({ name, seconds: (endTime - startTime) / 1000 }));
const slowest = files.toSorted((a, b) => b.seconds - a.seconds).slice(0, SHOWN_FILES);

console.log('The slowest files:');
for (const { name, seconds } of slowest) console.log(`${seconds.toFixed(1).padStart(7)} s  ${relative('.', name)}`);
