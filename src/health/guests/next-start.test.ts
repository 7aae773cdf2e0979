import { expect, test } from 'vitest';
import { detail, details, factsOf, guest, NOW, node } from '../../../test/support/health-facts.ts';
import { checkContext } from '../../findings/check.ts';
import { checkOf } from '../run/select-checks.ts';

const ROOT = 'tank:subvol-100-disk-0,size=8G';
const MISSING = 'tank:subvol-100-disk-1,mp=/srv';

test.each([
  ['adds a missing disk', undefined, MISSING, [{ severity: 'warning' }]],
  ['adds one that its next start creates', undefined, 'tank:8,mp=/srv', []],
  ['removes a missing disk', MISSING, undefined, [{ severity: 'critical', endsWithRestart: true }]],
  ['changes only the options of one', MISSING, `${MISSING},backup=1`, [{ severity: 'critical' }]],
])("a running container's pending change %s", (_name, now, after, expected) => {
  const changes = [{ key: 'mp0', now, after, deleted: after === undefined }];
  const container = detail(guest(100, { type: 'lxc' }), { rootfs: ROOT, mp0: now }, { changes });
  const volumes = { all: [], of: () => [], has: (volid: string) => volid.endsWith('disk-0') };
  const findings = checkOf('G29').judge(factsOf({ details: details(container), volumes }), checkContext(1000 * NOW, {}));
  expect(findings.map(({ severity, endsWithRestart }) => ({ severity, endsWithRestart }))).toEqual(expected);
});

test.each([
  ['runs with them', 'running', 64, []],
  ['is stopped', 'stopped', 64, ['cpus']],
  ['runs with fewer until it restarts', 'running', 4, ['cpus']],
] as const)('a VM that is to have more CPUs than its node, and %s', (_name, status, cores, expected) => {
  const changes = cores === 64 ? [] : [{ key: 'cores', now: String(cores), after: '64', deleted: false }];
  const vm = detail(guest(100, { type: 'qemu', node: 'n1', status }), { cores }, { changes });
  const facts = factsOf({ details: details(vm), nodes: [node('n1', { maxCpu: 8 })] });
  const findings = checkOf('G30').judge(facts, checkContext(1000 * NOW, {}));
  expect(findings?.map(({ fault }) => fault)).toEqual(expected);
});
