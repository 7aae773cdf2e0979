/** Each shortcut of the redaction gives what the full rules give. */

import fc from 'fast-check';
import { expect, test } from 'vitest';
import { pve } from '../../src/pve/api/product.ts';
import { redactResponse } from '../../src/redact/redact-response.ts';
import { scrubLogText } from '../../src/redact/text/log-text.ts';
import { ROUTINE_LINE } from '../../src/redact/text/routine-lines.ts';
import { createScrubber } from '../../src/redact/text/scrub-text.ts';

const LOG = '/nodes/{node}/tasks/{upid}/log';
const CONFIG = '/nodes/{node}/qemu/{vmid}/config';
const redact = (path, data, own = createScrubber([])) => redactResponse(pve.redaction, path, { data }, own);
const routine = fc.stringMatching(ROUTINE_LINE, { size: 'max' });
const word = fc.constantFrom(
  'password: hunter2x',
  '--token Zk3v9Qp2Lm',
  'Invalid user hunter2x from 192.0.2.1',
  'ok',
  ' ',
  '\n',
  'https://a:Zk3v9@b/',
);

test('no rule finds anything in a routine line, and a line with more in it is none', () => {
  const more = fc.oneof(fc.constant(''), word);
  const agrees = fc.property(more, routine, more, (before, line, after) => {
    for (const t of [line, before + line, `${line} ${after}`])
      expect(redact(LOG, [{ t }]).value.data).toEqual([{ t: scrubLogText(t).text }]);
  });
  fc.assert(agrees, { numRuns: 1_000 });
});

test('a secret of ours is hidden in a routine line, and in a text that was clean for another token', () => {
  const lines = [{ t: 'INFO: Starting Backup of VM 918273645 (qemu)' }, { t: 'guest 918273645 is fine' }];
  expect(redact(LOG, lines).redacted).toBe(0);
  expect(redact(LOG, lines, createScrubber(['918273645'])).redacted).toBe(2);
});

test('the texts that were seen earlier change nothing', () => {
  const experienced = createScrubber([]);
  const agrees = fc.property(fc.array(word, { maxLength: 3 }), (words) => {
    const text = words.join(' ');
    for (const [path, data] of [
      [CONFIG, { description: text, args: text, net0: text }],
      [LOG, [{ t: text }]],
    ])
      expect(redact(path, data, experienced)).toEqual(redact(path, data));
  });
  fc.assert(agrees, { numRuns: 200 });
});

test('a row of numbers is redacted as it is beside a text', () => {
  const field = fc.constantFrom(
    'cpu',
    'time',
    'password',
    'pin',
    'token',
    'key',
    'value',
    'full-tokenid',
    'cipassword',
    'comment',
  );
  const rows = fc.array(fc.dictionary(field, fc.integer(), { maxKeys: 3 }));
  const withText = (some) => some.map((row) => ({ node: 'n1', ...row }));
  const agrees = fc.property(fc.constantFrom(CONFIG, '/nodes/{node}/rrddata', '/storage'), rows, (path, data) => {
    expect(withText(redact(path, data).value.data)).toEqual(redact(path, withText(data)).value.data);
  });
  fc.assert(agrees, { numRuns: 300 });
});
