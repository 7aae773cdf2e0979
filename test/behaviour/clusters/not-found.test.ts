/** "Not found" is a claim about every cluster that was asked. */
import { describe, expect, test } from 'vitest';
import { exitCodeFor } from '../../../src/cli/shell/call.ts';
import { parseCallArgs } from '../../../src/cli/shell/tool-words.ts';
import { tryEachSubject } from '../../../src/cli/shell/try-subjects.ts';
import { askLabs, labWith } from '../../support/several-labs.ts';
import { toolNamed } from '../../support/tool-named.ts';

const inBothOrders = (north, south) => [
  { north, south },
  { south, north },
];

describe("while a cluster can't be read", () => {
  test.each([
    ['check_health', { vmid: 300 }],
    ['check_backup_coverage', { name: 'shop' }],
    ['get_incident_timeline', { vmid: 300 }],
    ['list_snapshots', { vmid: 300 }],
    ['get_node_status', { node: 'pve9' }],
    ['list_storage_content', { storage: 'nas' }],
    ['list_guests', { tag: 'shop' }],
    ['list_replication', { job: '300-0' }],
    ['search_inventory', { query: 'shop' }],
    ['search_inventory', { query: '10.9.9.9' }],
    ['list_guests', { query: 'shop' }],
    ['list_recent_tasks', { vmid: 300 }],
  ])('%s %j fails as that cluster does, and leads to it', async (tool, args) => {
    for (const labs of inBothOrders(labWith(100), 'off')) {
      const { errorKind, firstLine, nextLines } = await askLabs(labs, tool, args);
      expect([errorKind, exitCodeFor(errorKind)]).toEqual(['unreachable', 3]);
      expect(firstLine).toContain('south');
      expect(nextLines[0]).toMatch(/south.*_URL/);
    }
  });

  test.each([{}, { by: 'node' }])("guests whose value is unknown don't count as found, with %j", async (grouping) => {
    const args = { where: ['os~centos'], ...grouping };
    const labs = { north: labWith(100), south: 'off' };
    const { errorKind, structured } = await askLabs(labs, 'list_guests', args, { form: 'structured' });
    expect(structured.unknown).toMatchObject([{ cluster: 'north', vmids: ['100'] }]);
    expect(errorKind).toBe('unreachable');
  });

  test('its name is not cut off by many that lack the guest', async () => {
    const labs = Object.fromEntries(Array.from({ length: 19 }, (_, index) => [`customer-${index}`, labWith(100 + index)]));
    const { errorKind, firstLine } = await askLabs({ ...labs, south: 'off' }, 'check_backup_coverage', { name: 'shop' });
    expect(errorKind).toBe('unreachable');
    expect(firstLine).toContain('south');
  });

  test.each([
    ['search_inventory', { query: 'g100' }],
    ['check_health', { vmid: 100 }],
    ['list_replication', {}],
  ])('%s %j succeeds with what the others have', async (tool, args) => {
    const { errorKind, structured } = await askLabs({ south: 'off', north: labWith(100) }, tool, args, { form: 'structured' });
    expect([errorKind, structured?.coverage]).toEqual([undefined, 'partial']);
  });

  test.each(['get_ha_status', 'get_cluster_config'])("%s doesn't count it as having answered", async (tool) => {
    const { structured } = await askLabs({ north: labWith(100), south: 'off' }, tool, {}, { form: 'structured' });
    expect(structured?.summary).toMatch(/^1 of 2 /);
  });

  test.each(['list_guests', 'check_backup_coverage'])('a bare word of call %s is still tried as a guest', async (tool) => {
    for (const labs of inBothOrders(labWith(100), 'off')) {
      const { params, subjectNames } = parseCallArgs([tool, 'g100'], toolNamed);
      const read = (args: object) => askLabs(labs, tool, args, { tables: true, form: 'structured' });
      const outcome = await tryEachSubject(params, subjectNames, { readAnswer: read, readTables: read });
      expect(outcome).toMatchObject({ structured: { guests: [{ cluster: 'north', vmid: 100 }] } });
    }
  });
});

describe('while all clusters respond', () => {
  const labs = { north: labWith(100), south: labWith(200) };

  test.each([
    ['list_snapshots', { name: 'g200' }],
    ['list_snapshots', { vmid: [100, 200] }],
    ['list_recent_tasks', { name: 'g200' }],
    ['check_health', { vmid: 200, check: 'G01' }],
  ])('%s %j misses no data where the guest is not', async (tool, args) => {
    const { structured } = await askLabs(labs, tool, args, { form: 'structured' });
    expect(structured?.problems ?? []).toEqual([]);
    expect(structured).toMatchObject({ coverage: 'complete' });
  });

  test('one of several guests that no cluster has is still reported', async () => {
    const { structured } = await askLabs(labs, 'list_snapshots', { vmid: [100, 300] }, { form: 'structured' });
    expect(JSON.stringify(structured?.problems).match(/guest \d+/g)).toEqual(['guest 300']);
  });

  test("a name that none has is not found, and each cluster's names are offered", async () => {
    const { errorKind, nextLines } = await askLabs(labs, 'check_backup_coverage', { name: 'accounting' });
    expect(errorKind).toBe('not-found');
    expect(nextLines[0]).toMatch(/north.*g100.*south.*g200/);
  });

  test("the API's own 'not found' is a failed read", async () => {
    const broken = labWith(200);
    broken.fails = ({ path }) => (path === '/storage' ? { status: 500, reason: 'file does not exist' } : undefined);
    const { structured } = await askLabs({ north: labWith(100), broken }, 'list_storage', {}, { form: 'structured' });
    expect(structured).toMatchObject({ coverage: 'partial' });
  });
});
