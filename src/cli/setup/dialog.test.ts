import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';

test('the end of the input cancels a question', () => {
  const script = `
    const { terminalDialog } = await import(${JSON.stringify(new URL('dialog.ts', import.meta.url))});
    await terminalDialog().confirm('Write it?').catch(({ name }) => console.log(name));`;
  const args = ['--import', './dev/test/register-hooks.mjs', '--input-type=module', '-e', script];
  expect(execFileSync(process.execPath, args, { input: '', encoding: 'utf8' })).toContain('Cancelled');
});
