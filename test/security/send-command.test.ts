/** What SECURITY.md promises about `report --send`. The configuration is broken here, so a message is sent without a cluster. */

import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { liftTimeLimits } from '../support/lift-time-limits.ts';
import { runCliInProcess } from '../support/run-cli.ts';
import { skipPauses } from '../support/skip-pauses.ts';

liftTimeLimits();

const KEY = 'tk_s3cr3t';
const COURIER = `
console.log(process.argv[2]);
console.error(process.argv[2]);
require('node:fs').writeFileSync(__dirname + '/variables', Object.keys(process.env).join());
process.exit(22);`;

test('the command gets no token, and neither it nor its output is printed or saved', async () => {
  skipPauses(() => undefined);
  const folder = mkdtempSync(join(tmpdir(), 'send-'));
  const read = (name) => readFileSync(join(folder, name), 'utf8');
  const [courier, page] = [join(folder, 'courier.cjs'), join(folder, 'page.html')];
  writeFileSync(courier, COURIER);
  const env = { HOME: folder, NTFY_TOKEN: 'own', PROXMOX_TOKEN_SECRET: 'secret-of-pve', PBS_TOKEN_SECRET: 'secret-of-pbs' };
  const flags = ['--out', page, '--previous', page, '--send', `"${process.execPath}" "${courier}" ${KEY}`];
  const { stdout, stderr } = await runCliInProcess(['report', ...flags], env);

  const inherited = read('variables').split(',');
  expect(Object.keys(env).filter((name) => inherited.includes(name))).toEqual(['HOME', 'NTFY_TOKEN']);
  expect(stderr).toContain('code 22');
  expect([stdout, stderr, ...readdirSync(folder).map(read)].join()).not.toContain(KEY);
});
