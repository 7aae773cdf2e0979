import { describe, expect, it } from 'vitest';
import type { Tool } from '../../toolkit/define-tool.ts';
import { catalog } from '../../tools/catalog.ts';
import { CALL_FLAGS, parametersOf, parseCallArgs, UsageError } from './tool-words.ts';

function toolOf(name: string): Tool {
  const found = catalog.find((tool) => tool.name === name);
  if (found === undefined) throw new UsageError(`no tool ${name}`);
  return found;
}

const read = (...words: string[]) => parseCallArgs(words, toolOf);

describe('parseCallArgs', () => {
  it('accepts --name value and --name=value, with hyphens or underscores', () => {
    expect(read('list_guests', '--guest-type', 'lxc', '--guest_type=qemu', '--limit', '3', '--query=a=b')).toEqual({
      tool: 'list_guests',
      flags: {},
      params: { guest_type: 'qemu', limit: '3', query: 'a=b' },
    });
  });

  it('accepts name=value, the form suggested in answers', () => {
    expect(read('check_health', 'area=backups', 'deep=true').params).toEqual({ area: ['backups'], deep: 'true' });
  });

  it("takes a bare word after the tool's name for its subject", () => {
    expect(read('get_guest', '502').params).toEqual({ vmid: ['502'] });
    expect(read('get_node_status', 'pve1').params).toEqual({ node: 'pve1' });
  });

  it.each([
    ['--output=json', '502'],
    ['--demo', '502', '--output', 'json'],
    ['--output', 'json', '502'],
  ])('takes the bare word in any place: %s %s', (...words) => {
    expect(read('get_guest', ...words).params).toEqual({ vmid: ['502'] });
  });

  it("tells the bare word from a parameter's value", () => {
    expect(read('search_inventory', '--deep', 'web').params).toEqual({ deep: 'true', query: 'web' });
    expect(read('search_inventory', '--deep', 'no', 'web').params).toEqual({ deep: 'no', query: 'web' });
  });

  it.each([
    ['vmid', '502'],
    ['vmid', 'web'],
    ['node', 'pve1'],
    ['upid', 'UPID:pve1:1'],
    ['query', 'web'],
  ])('every tool with %s takes a bare %s for it', (name, word) => {
    for (const tool of catalog.filter(({ schema }) => name in schema.shape))
      expect(read(tool.name, word).subjectNames, tool.name).toContain(name);
  });

  it('tries a number as a guest first, and leaves named arguments alone', () => {
    expect(read('check_backup_coverage', '502').params).toEqual({ vmid: '502' });
    expect(read('list_recent_tasks', 'web', 'node=pve1').params).toEqual({ vmid: 'web', node: 'pve1' });
  });

  it('accepts a list as a single argument or as repeated flags', () => {
    expect(read('list_guests', '--fields', 'vmid, name', '--fields=node').params).toEqual({ fields: ['vmid', 'name', 'node'] });
  });

  it('accepts booleans as --deep, --no-deep and --deep false', () => {
    expect(read('search_inventory', '--deep', '--query', 'x').params).toEqual({ deep: 'true', query: 'x' });
    expect(read('search_inventory', '--no-deep').params).toEqual({ deep: false });
    expect(read('search_inventory', '--deep', 'false', '--query', '--x').params).toEqual({ deep: 'false', query: '--x' });
  });

  it('accepts command flags before and after the tool name', () => {
    expect(read('--demo', '--output', 'json', 'list_nodes', '--toolsets=all', '--limit', '1')).toEqual({
      tool: 'list_nodes',
      flags: { demo: 'true', output: 'json', toolsets: 'all' },
      params: { limit: '1' },
    });
    expect(read('--help')).toEqual({ tool: undefined, flags: { help: 'true' }, params: {} });
  });

  it.each([
    [['list_nodes', '--vmdi', '1'], /list_nodes has no --vmdi/],
    [['get_guest', '--vmdi', '1'], 'did you mean --vmid?'],
    [['get_guest', '100', '101'], '"101" is not a parameter; write --name value'],
    [['list_guests', '--fields', 'name', 'ip'], '"ip" is not a parameter'],
    [['list_guests', 'status=running', 'stopped'], '"stopped" is not a parameter'],
    [['get_guest', '--demo', '100', '--output=json', '101'], '"101" is not a parameter'],
    [['get_guest', '-v', '100'], '"-v" is not a parameter'],
    [['get_guest', '--vmid'], '--vmid needs a value'],
    [['--vmid=100'], 'specify a tool'],
  ])('%j is rejected with an explanation', (words, message) => {
    expect(() => read(...words)).toThrow(message);
  });
});

it('no tool parameter clashes with a command flag', () => {
  for (const tool of catalog) {
    for (const { flag } of parametersOf(tool))
      expect(Object.keys(CALL_FLAGS), `${tool.name} ${flag}`).not.toContain(flag.slice(2));
  }
});

it('recognises every parameter of every tool, including enum values', () => {
  for (const tool of catalog) {
    const names = parametersOf(tool).map((p) => p.name);
    expect(names).toEqual(expect.arrayContaining(Object.keys(tool.schema.shape)));
  }
  expect(parametersOf(toolOf('list_guests')).find((p) => p.name === 'guest_type')?.values).toEqual(['qemu', 'lxc']);
});
