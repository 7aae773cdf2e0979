import { expect, test } from 'vitest';
import { columns, LIVE_PAGE, visible } from '../../test/support/drawn.ts';
import { groupsPart } from './server-parts.ts';
import { toText } from './tree.ts';

test("a group in an unknown state comes before the healthy ones, in its finding's colour", () => {
  const groups = ['ok', 'unknown', 'stale'].map((state, at) => ({ group: `vm/10${at}`, state, finding_on: `main vm/10${at}` }));
  const answer = { server_groups: columns(...groups), details: columns({ on: 'main vm/101', severity: 'warning' }) };
  const states = visible(groupsPart(LIVE_PAGE, { answer }), 'span').filter((span) => /^(?:ok|unknown|stale)$/.test(toText(span)));
  expect(states.map(toText)).toEqual(['stale', 'unknown', 'ok']);
  expect(states[1].attributes['class']).toBe('warn');
});
