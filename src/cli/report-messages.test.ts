import { homedir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { loadSettings } from '../config/load-settings.ts';
import { UnusableFile } from './replace-file.ts';
import { planOf } from './report-flags.ts';
import { failedRunMessage } from './report-messages.ts';

const sent = (thrown: unknown) => failedRunMessage(thrown, planOf({}));

test("the message of a failed run doesn't name the user's home folder", async () => {
  const missing = await loadSettings({ env: {}, flags: { envFile: join(homedir(), 'gone.env') } }).catch(sent);
  expect(missing).toContain(`"${join('~', 'gone.env')}"`);
  const full = sent(new UnusableFile(join(homedir(), 'report.html'), 'ENOSPC'));
  expect([full.includes('ENOSPC'), full.includes(homedir())]).toEqual([true, false]);
});

test('an error that is not ours may hold a secret, and is not sent', () => {
  expect(sent(new Error('tk_s3cr3t'))).not.toContain('tk_s3cr3t');
});
