import { expect, test } from 'vitest';
import { toolNamed } from '../../test/support/tool-named.ts';
import { parseCallArgs } from '../cli/shell/tool-words.ts';
import { parseTools } from '../config/toolsets.ts';

test.each([
  ['get_guest', 'vmid', '100 101', [100, 101]],
  ['get_guest', 'vmid', 'qemu/100  ct:101', [100, 101]],
  ['get_guest', 'vmid', '100 web-01', [100]],
  ['get_guest', 'vmid', 'VM 100', [100]],
  ['get_guest', 'sections', 'network firewall', ['network', 'firewall']],
  ['get_node_status', 'sections', 'backup defaults', ['backup_defaults']],
  ['check_health', 'area', 'nodes storage', ['nodes', 'storage']],
  ['check_health', 'check', 'PVE-N11 PVE-F13', ['PVE-N11', 'PVE-F13']],
  ['get_metrics', 'series', 'cpu iowait', ['cpu', 'iowait']],
  ['get_metrics', 'series', 'network traffic', ['network traffic']],
  ['check_backup_coverage', 'fields', 'vmid volid', ['vmid', 'volid']],
  ['list_guests', 'fields', 'vmid mem_used', ['vmid', 'mem_used']],
  ['list_guests', 'fields', 'mem used', ['mem used']],
  ['list_guests', 'fields', 'cache mode', ['cache mode']],
  ['list_guests', 'fields', 'link down', ['link down']],
  ['list_nodes', 'fields', 'memory bytes', ['memory bytes']],
  ['list_guests', 'where', 'os~windows 10', ['os~windows 10']],
])('%s %s="%s" means %j', (tool, name, text, items) => {
  for (const value of [text, [text]]) {
    const { args, fields } = toolNamed(tool).prepare({ [name]: value });
    expect({ ...args, fields }[name]).toEqual(items);
  }
});

test("a tool for one guest doesn't answer for the first of two", () => {
  expect(() => toolNamed('get_metrics').prepare({ vmid: '100 101' })).toThrow(/vmid: "100 101"/);
});

test('the limit on the number of items counts each word', () => {
  expect(() => toolNamed('list_guests').prepare({ fields: 'a '.repeat(1_001) })).toThrow(/1001 values/);
});

test('bare VMIDs and toolsets can have spaces too', () => {
  expect(parseCallArgs(['check_health', '100 101'], toolNamed).subjectNames[0]).toBe('vmid');
  expect(parseTools('default logs')).toEqual({ value: parseTools('default,logs').value });
});
