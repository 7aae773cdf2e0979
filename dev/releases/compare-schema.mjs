// Lists how a node's API schema differs from what this program expects. Exit code 1 means differences; 2, unusable input.
import { readdirSync, readFileSync } from 'node:fs';
import '../test/register-hooks.mjs';

// Node.js 20 can load TypeScript only after the hooks are registered.
const { endpoints } = await import('../../src/pve/api/endpoints.ts');
const { compareSchemas, compareWithFacts, parseSchema } = await import('./api-schema.ts');

const FACTS = new URL('../../packages/fake-proxmox/src/facts/', import.meta.url);
const paths = Object.keys(endpoints);

function fail(message) {
  console.error(message);
  process.exit(2);
}

function readSchema(file) {
  try {
    return parseSchema(readFileSync(file, 'utf8'));
  } catch (error) {
    return fail(`Can't read ${file} as an API schema: ${error.message}`);
  }
}

function report(source, differences) {
  console.log(`${differences.length} of ${paths.length} endpoints differ from ${source}`);
  for (const { path, removed, added } of differences) {
    console.log(path);
    for (const line of removed) console.log(`  - ${line}`);
    for (const line of added) console.log(`  + ${line}`);
    process.exitCode = 1;
  }
}

const [file, earlierFile] = process.argv.slice(2);
if (file === undefined) fail('Usage: node dev/releases/compare-schema.mjs APIDOC [EARLIER_APIDOC]');
const schema = readSchema(file);

const releases = readdirSync(FACTS).map((name) => name.replace(/\.json$/, ''));
const newest = `${releases.sort(new Intl.Collator('en', { numeric: true }).compare).at(-1)}.json`;
report(newest, compareWithFacts(schema, JSON.parse(readFileSync(new URL(newest, FACTS), 'utf8')), paths));

if (earlierFile === undefined) console.log('Fields and values were not compared: that needs an earlier schema as well.');
else report(earlierFile, compareSchemas(schema, readSchema(earlierFile), paths));
