import { expect, test } from 'vitest';
import { DEFAULT_TOOLSETS, parseTools, TOOLSETS } from './toolsets.ts';

test.each([
  ['default', [...DEFAULT_TOOLSETS, 'pbs']],
  ['all', TOOLSETS],
  ['nodes', ['nodes']],
  ['logs, nodes,NODES', ['nodes', 'logs']],
  ['logs nodes', ['nodes', 'logs']],
  ['logs,default', [...DEFAULT_TOOLSETS, 'logs', 'pbs']],
  ['all,ceph', TOOLSETS],
])('the list %j is accepted', (list, names) => {
  expect(parseTools(list)).toEqual({ value: { toolsets: names } });
});

test.each([
  ['', 'empty entry'],
  ['nodes,', 'empty entry'],
  ['frewall', '"frewall" is not a toolset (did you mean firewall?)'],
  ['default,lgos', '"lgos" is not a toolset (did you mean logs?)'],
  ['kubernetes', '"kubernetes" is not a toolset'],
  ['nodes gests', '"gests" is not a toolset'],
  ['constructor', '"constructor" is not a toolset'],
])('%j is rejected outright', (list, words) => {
  const { fault } = parseTools(list);
  expect(fault?.what).toContain(words);
  expect(fault?.accepts).toContain('hardware, pbs, default, all');
});

test('maintenance is on by default, and a list that names it stays valid', () => {
  const { toolsets } = parseTools('default').value;
  expect(toolsets).toContain('maintenance');
  expect(parseTools('default,maintenance').value.toolsets).toEqual(toolsets);
});
