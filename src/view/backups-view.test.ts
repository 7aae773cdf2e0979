import { expect, test } from 'vitest';
import { columns, drawnAt, visible } from '../../test/support/drawn.ts';
import { toHtml, toText } from './tree.ts';

test.each([
  ['covered', 'bb', []],
  ['incomplete', 'bb', ['backed-up incomplete']],
  ['no-job', 'bo', []],
])('the legend explains the marks of a guest that is %s', (state, days, extraSamples) => {
  const drawn = drawnAt('backups', { Backups: { guests: columns({ vmid: 100, state, days }) } });
  const samples = toHtml(visible(drawn, 'i')).match(/(?<=class="swatch )[^"]+/g);
  expect(samples).toEqual(['backed-up', 'still-fresh', 'old', 'none', 'unseen', ...extraSamples]);
  expect(toText(drawn).includes('grey bars raise no alarm')).toBe(state === 'no-job');
});
