import { expect, test } from 'vitest';
import { scrubTables } from './tables.ts';

/** `⟪x⟫` marks text that must be hidden. */
const TABLES: readonly string[] = [
  '| Name | Password |\n| --- | --- |\n| bob | ⟪x1⟫ |\n| eve | `⟪x2⟫` |\n\n| other | x3 |',
  '| Password | Name |\n| :-: | - |\n| ⟪x1⟫ | bob |\n| expired | eve |\n| | ann |',
  '| Who: bob | Password |\n| --- | --- |\n| bob | ⟪x1⟫ |',
  'name;password;root pw\nbob;⟪x1⟫;⟪x2⟫\neve;⟪x3⟫;\nann;x4',
  'name,password\nbob,⟪x1⟫',
  'name\tpassword\nbob\t⟪x1⟫\n\neve\tx2',
  'NAME   PASSWORD\nbob    ⟪x1⟫',
  '<table><tr><th>Name</th><th>Password</th></tr><tr><td>bob</td><td>⟪x1⟫</td></tr></table>',
  // Not tables
  'password\nx1',
  'name,password',
  'Is it 5, password?\nbob,x1',
  'name,password\nbob,x1,y',
  'name,password policy\nbob,x1',
];

test.each(TABLES)('hides only the marked parts of %j', (text) => {
  const shown = text.replace(/⟪[^⟫]*⟫/g, '[redacted]');
  expect(scrubTables(text.replace(/[⟪⟫]/g, ''))).toEqual({ text: shown, redacted: shown.split('[redacted]').length - 1 });
});
