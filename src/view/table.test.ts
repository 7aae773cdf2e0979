import { expect, test } from 'vitest';
import { table } from './table.ts';
import { h, toHtml } from './tree.ts';

test('a row has its class also when it is folded', () => {
  const rows = [{ state: 'off' }, { state: 'on' }, { state: 'off' }];
  const drawn = table([['', () => 'guest']], rows, 1, ({ state }) => (state === 'off' ? 'off' : undefined));
  expect(toHtml(h('div', drawn)).match(/<details|<tr[^>]*>/g)).toEqual([
    '<tr class="off">',
    '<details',
    '<tr>',
    '<tr class="off">',
  ]);
});
