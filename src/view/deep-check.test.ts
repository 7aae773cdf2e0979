import { expect, test } from 'vitest';
import { columns, drawnAt, LIVE_PAGE, visible } from '../../test/support/drawn.ts';
import { drawCard } from './card.ts';
import { collectGapCauses } from './gaps.ts';
import { toText } from './tree.ts';

const GUESTS = { what: ['snapshots'], why: 'read for 17 of 800 guests', by_design: false, spared: 'guests' };
const NODES = { what: ['updates'], why: 'left out', by_design: false, spared: 'nodes' };
const LATE = { what: ['guest firewalls'], why: 'read for 9 of 800 guests', by_design: false };

test.each([
  [GUESTS, ['the command']],
  [LATE, []],
])('for the gap %j, the commands are %j', (gap, commands) => {
  const drawn = drawnAt('', { Health: { unseen: columns(gap), deep_command: 'the command' } });
  expect(visible(drawn, 'code').map(toText)).toEqual(commands);
});

test('a card names the call instead', () => {
  const answer = { unseen: columns(GUESTS) };
  expect(toText(drawCard(LIVE_PAGE, { card: 'overview', answer }, false))).toContain('check_health deep=true');
});

test('spared guests are no gap, spared nodes are an expected one, and a lack of time stays unexpected', () => {
  expect(collectGapCauses({ Health: { answer: { unseen: columns(GUESTS, NODES, LATE) } } })).toMatchObject([
    { names: NODES.what, isByDesign: true },
    { names: LATE.what, isByDesign: false },
  ]);
});

test('the findings speak only for what was checked', () => {
  const drawn = drawnAt('', { Health: { unseen: columns(GUESTS), verdict: { is_quiet: true } } });
  expect(toText(drawn)).toContain('nothing to act on in what could be checked');
});
