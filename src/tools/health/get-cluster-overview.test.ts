import { afterAll, expect, test } from 'vitest';
import { openRecording } from '../../../test/recorded/open-recording.ts';
import { tableOf } from '../../../test/support/read-answer.ts';

const recording = openRecording('office-audit');
afterAll(() => recording.close());
const overview = (options = {}) => recording.call('get_cluster_overview', {}, options);

test('within a lower limit, it leads to check_health for the other findings, and needs no cursor', async () => {
  const usual = await overview();
  const { text } = await overview({ maxChars: usual.text.length - 600 });
  expect(tableOf(text, 'findings').length).toBeLessThan(tableOf(usual.text, 'findings').length);
  expect(text).toContain('Note: check_health lists');
  expect(text).not.toContain('cursor=');
});

test("structured output that is cut doesn't take the notes of a shorter text", async () => {
  const whole = await overview({ form: 'structured', maxChars: 40_000 });
  const { structured } = await overview({ form: 'structured', maxChars: whole.text.length - 100 });
  expect(structured.notes).toEqual(whole.structured.notes);
});
