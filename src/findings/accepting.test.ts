import { expect, test } from 'vitest';
import { finds } from '../../test/support/findings.ts';
import { acceptLine } from './accept-text.ts';
import { applyEntries, entriesFor } from './accepting.ts';
import { onGuest, onNode, onPart } from './finding.ts';

const check = finds('B13', 'backups', 'critical');
const found = (on, severity = 'warning') => ({ check, finding: { on, evidence: 'e' }, severity });
const onVm = (vmid: number) => onGuest({ vmid, node: 'pve1', type: 'qemu' });
const WEB = { type: 'qemu', name: 'web-01', created: 1000, tags: ['Lab'] };
const around = {
  guests: new Map([
    [100, WEB],
    [101, { type: 'qemu', name: 'nas', tags: [] }],
  ]),
  places: new Set(['pve1', 'nas']),
};
const NOW = Date.parse('2026-12-26T23:59:00Z') / 1000;

function outcome(entry, findings = [found(onVm(100)), found(onVm(101))]) {
  const { accepted, lapsed } = applyEntries(findings, [{ id: 'PVE-B13', reason: 'r', ...entry }], around, NOW);
  return lapsed[0]?.lapse ?? accepted.map(({ finding }) => finding.on.name);
}

test.each([
  [{}, ['100', '101']],
  [{ on: 'pve1' }, ['100', '101']],
  [{ on: '100' }, ['100']],
  [{ on: 'web-01' }, ['100']],
  [{ on: '100 web-01' }, ['100']],
  [{ on: 'PVE1' }, ['100', '101']],
  [{ on: 'Web-01' }, ['100']],
  [{ on: '100 WEB-01' }, ['100']],
  [{ on: 'NAS' }, 'unmatched'],
  [{ tag: 'lab' }, ['100']],
  [{ on: '100', until: '2026-12-26' }, ['100']],
  [{ on: '100', severity: 'warning', identity: WEB }, ['100']],
  [{ on: '101', identity: { type: 'qemu', name: 'nas', created: 5 } }, ['101']],
  // A storage has that name too, and the entry has always meant the storage.
  [{ on: 'nas' }, 'unmatched'],
  [{ on: '102' }, 'unmatched'],
  [{ on: '100', server: 'pbs' }, 'unmatched'],
  [{ on: '100', until: '2026-12-25' }, 'expired'],
  [{ on: '100', severity: 'info' }, 'worse'],
  [{ on: '100', identity: { ...WEB, type: 'lxc' } }, 'other-guest'],
  [{ on: '100', identity: { ...WEB, name: 'web-02' } }, 'other-guest'],
  [{ on: '100', identity: { ...WEB, created: 999 } }, 'other-guest'],
])('the entry %j gives %j', (entry, expected) => {
  expect(outcome(entry)).toEqual(expected);
});

test("an exact entry for a node leaves the findings on the node's parts open", () => {
  const findings = [found(onNode('pve1')), found(onPart('pve1', '/dev/sdb'))];
  expect(outcome({ on: 'pve1', exact: true }, findings)).toEqual(['pve1']);
  expect(outcome({ on: 'pve1' }, findings)).toEqual(['pve1', 'pve1 /dev/sdb']);
});

test("a backup server's name can be written in any case", () => {
  expect(outcome({ server: 'PBS' }, [found({ name: 'pbs main', server: 'pbs' })])).toEqual(['pbs main']);
});

test('case matters only between names that differ in nothing else', () => {
  const twins = { ...around, places: new Set(['pve1', 'nas', 'NAS']) };
  const findings = [found({ name: 'nas', storage: 'nas' }), found(onPart('pve1', '/dev/sdb'))];
  const acceptedBy = (on: string) => applyEntries(findings, [{ id: 'PVE-B13', on, reason: 'r' }], twins, NOW).accepted.length;
  expect(['nas', 'NAS', 'Nas', 'PVE1 /dev/sdb'].map(acceptedBy)).toEqual([1, 0, 0, 1]);
});

test("an entry that names a cluster doesn't apply to another", async () => {
  const entries = [undefined, 'lab', 'production'].map((cluster) => ({ id: 'PVE-B13', cluster, reason: 'r' }));
  const health = { ignore: entries.slice(0, 1), accepted: async () => ({ acceptances: entries.slice(1) }), thresholds: {} };
  expect((await entriesFor(health, 'lab')).acceptances).toEqual(entries.slice(0, 2));
});

test.each([
  ['101', 'default', 'mcp-proxmox accept B13 101 --reason "known"'],
  ['a$(id) b', 'lab', `mcp-proxmox accept B13 'a$(id) b' --cluster lab --reason "known"`],
  // An object can't smuggle in a flag.
  ['--yes', 'default', 'mcp-proxmox accept B13 --reason "known" -- --yes'],
])('the line that accepts a finding on %s', (name, cluster, line) => {
  expect(acceptLine('PVE-B13', [{ name }], cluster)).toBe(line);
});
