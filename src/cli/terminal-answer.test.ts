import { describe, expect, it } from 'vitest';
import { paintFor } from './terminal.ts';
import { answerForTerminal, callText, paintLine } from './terminal-answer.ts';

describe('answerForTerminal', () => {
  const words = Array.from({ length: 30 }, (_, i) => `w${i}`).join(' ');

  it('aligns the columns of each section separately', () => {
    expect(answerForTerminal('head\na\tb\nlonger\tc\n## next\nx\ty', 80)).toEqual([
      'head',
      'a       b',
      'longer  c',
      '',
      '## next',
      'x  y',
    ]);
  });

  it('keeps the first line and the chosen sections, or everything', () => {
    const all = ['head', '## a (1)', 'one', '## b (1)', 'x\ty\tz', '1\t2\t3', 'Problem: pve3 is down'];
    expect(answerForTerminal(all.join('\n'), 80, { sections: ['b'], columns: ['x', 'z'] })).toEqual(['head', 'x  z', '1  3']);
    expect(answerForTerminal(all.join('\n'), 80).filter(Boolean)).toEqual(all.map((line) => line.replaceAll('\t', '  ')));
  });

  it('loses no word of a line or table that is too wide', () => {
    const lines = answerForTerminal(`${words}\nk\tv\n${words}\t${words}`, 40);
    expect(Math.max(...lines.map(({ length }) => length))).toBeLessThanOrEqual(40);
    expect(lines.join(' ').replace(/ +/g, ' ')).toBe(`${words} k ${words} v: ${words}`);
  });

  it('continues a wide list as a second table, if its rows can be told apart there', () => {
    const list = (second: number) => answerForTerminal(`vmid\tname\tnode\n100\tweb\tpve1\n${second}\tdb\tpve2`, 14);
    expect(list(101)).toEqual(['vmid  name', '100   web', '101   db', '', 'vmid  node', '100   pve1', '101   pve2']);
    expect(list(100)).toEqual(['vmid  name', '100   web', '  node:  pve1', '100   db', '  node:  pve2']);
  });

  it('keeps a list a table although one guest has many tags', () => {
    const rows = ['a', 'b', 'c', 'd', words].map((tags, at) => `10${at}\t${'n'.repeat(30)}\t${tags}`);
    expect(answerForTerminal(['vmid\tname\ttags', ...rows].join('\n'), 40)).toContain('vmid  tags');
  });

  it.each([
    ['id\tcommand\nG01\t', 'ssh hv02 pvenode task list --vmid 552 --source all'],
    ['id\tchange\nG01\tIt stops. Run: ', '`ssh hv02 qm set 552 --delete freeze --skiplock 1`'],
    ['Next: ', 'get_node_log node=hv02 grep="out of memory" since=2h'],
    ['Next: On hv02, ', 'journalctl --identifier=pvedaemon --since=@1798362607'],
    ['Note: to go on, run ', 'mcp-proxmox accept N20 --reason WHY --cluster office'],
    ['Next: 3 more with ', `cursor="${'a'.repeat(60)}"`],
  ])('keeps what follows %j on one line', (before, command) => {
    expect(answerForTerminal(before + command, 40)).toContainEqual(expect.stringContaining(command));
  });

  it("keeps a log's indentation, and takes its tabs for spaces", () => {
    const lines = answerForTerminal('<upstream-text-a>\n  a\tb\nlonger\tc\td\n</upstream-text-a>', 40);
    expect(lines.slice(1, -1)).toEqual(['  a  b', 'longer  c  d']);
  });
});

it('keeps a call with quoted values on one line', () => {
  const call = String.raw`get_node_log grep='can'\''t open the file' since='last night'`;
  expect(answerForTerminal(`Next: ${call} shows more.`, 30)).toContainEqual(expect.stringContaining(call));
});

it('colours severities, but not the same words in a sentence', () => {
  const paint = paintFor({ isTTY: true }, {});
  expect(paintLine('critical  G01  no critical warning', paint)).toBe(`${paint.bad('critical')}  G01  no critical warning`);
  expect(paintLine('0 critical, 2 warnings', paint)).toBe(`0 critical, ${paint.warn('2 warnings')}`);
});

it('shows a call as a person would write it', () => {
  expect(callText('list_guests', { status: 'running', fields: ['vmid', 'name'], limit: 3 })).toBe(
    'list_guests status=running fields=vmid,name limit=3',
  );
  expect(callText('list_nodes', {})).toBe('list_nodes');
});
