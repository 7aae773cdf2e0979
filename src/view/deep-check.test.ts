import { expect, test } from 'vitest';
import { drawnAt, LIVE_PAGE, visible } from '../../test/support/drawn.ts';
import { drawCard } from './card.ts';
import { drawOverview } from './overview.ts';
import { toText } from './tree.ts';

test.each([
  ['check_health', { deep: true }, ['the command']],
  ['check_health', { area: ['disks'], deep: true }, []],
  ['check_capacity', { deep: true }, []],
])('if the next call is %s %j, the commands are %j', (tool, args, commands) => {
  const drawn = drawnAt('', { Health: { next_calls: [{ tool, args }], deep_command: 'the command' } });
  expect(visible(drawn, 'code').map(toText)).toEqual(commands);
});

test('a card names the call instead, and a report names nothing', () => {
  const answer = { next_calls: [{ tool: 'check_health', args: { deep: true } }] };
  expect(toText(drawCard(LIVE_PAGE, { card: 'overview', answer }, false))).toContain('check_health deep=true');
  expect(toText(drawOverview({ ...LIVE_PAGE, live: false }, { Health: { answer } }))).not.toContain('deep');
});
