/** No `command` can change anything, in any branch of any check. */
import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { adviceFor, overSsh } from '../../../src/findings/advice.ts';
import { healthChecks } from '../../../src/health/all-checks.ts';
import { commandsIn } from './command-templates.ts';
import { changesIn } from './looking-commands.ts';

test.each([
  'qm destroy 100',
  'qm config 100; qm unlock 100',
  'qm config 100;qm unlock 100',
  'qm config 100 && qm unlock 100',
  'cat /etc/hosts\nreboot',
  'cat /etc/hosts > /etc/hostname',
  'cat "$(reboot)"',
  'ssh n1',
  'ssh n1 reboot',
  "ssh n1 cat 'a; reboot'",
  "ssh n1 cat '$(reboot)'",
  'ssh -Elog cat a',
  'ssh n1 ssh n2 zpool scrub tank',
  'journalctl --vacuum-time=1s',
  "journalctl '--rotate'",
  'journalctl --rot',
  'journalctl --cursor-file=/etc/hosts',
  'ceph df -o /etc/hosts',
  'ceph osd tree --out-file=/etc/hosts',
  'smartctl -a --test=long',
  'smartctl -a /dev/sda -s off',
  'zpool status -c smart',
  'apt list -o Dir::Cache::pkgcache=/etc/hosts',
  'ip link set vmbr0 down',
  'qm guest cmd 100 shutdown',
  'pvesh set /cluster/sdn',
  'pvesh get /nodes/n1/scan/nfs',
  'pvesm list STORAGE',
  'pvesm list <storage>',
  'iostat -x',
])('%j is refused', (command) => {
  expect(changesIn(command)).toHaveLength(1);
});

test.each([
  'pvecm status; systemctl status corosync pve-cluster',
  "pveum user token list 'a; reboot@pve'",
  overSsh('n1', 'pvenode', 'task', 'log', "UPID:n1:it's $(x);@pve!token:"),
])('%j only looks', (command) => {
  expect(changesIn(command)).toEqual([]);
});

test('commands are found in every branch, and one that is hidden from view is refused', () => {
  const source = `
    const command = rare ? overSsh(node, isVm ? 'qm' : 'pct', 'unlock', vmid) : undefined;
    const findings = [{ command }, { command: helper() }, { command: ELSEWHERE }, { command: HERE }];
    const HERE = 'reboot';
    function helper() { return \`zpool clear \${pool}\`; }`;
  expect(commandsIn(source)).toEqual(['ssh x qm unlock x', 'ssh x pct unlock x', 'zpool clear x', 'x', 'reboot']);
  expect(changesIn('x')).toHaveLength(1);
});

test('every command in the source only looks', () => {
  const files = ['src/health', 'src/models/access', 'src/tools/access', 'src/pve/access']
    .flatMap((folder) => readdirSync(folder, { recursive: true }).map((name) => `${folder}/${name}`))
    .filter((file) => /(?<!\.test)\.ts$/.test(file))
    .map((file) => readFileSync(file, 'utf8'))
    // A tool's `command` is a column.
    .filter((source) => source.includes('command') && !source.includes('defineTool('));
  const templates = [...files.flatMap(commandsIn), ...healthChecks.flatMap(({ command }) => command ?? [])];
  expect(new Set(templates).size).toBeGreaterThan(80);
  const faults = (['qemu', 'lxc'] as const).flatMap((type) => {
    const on = { name: 'a', node: 'n1', vmid: 100, storage: 'local', type };
    return templates.flatMap((command) => changesIn(adviceFor({ command }, { on }).command ?? ''));
  });
  const advice =
    'move a command that changes something into `change`; add one that only looks to test/contract/health/looking-commands.ts';
  expect(faults, advice).toEqual([]);
});
