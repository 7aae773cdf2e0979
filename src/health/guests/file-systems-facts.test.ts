import { expect, test } from 'vitest';
import { scopeOf } from '../../../test/support/health-facts.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { ApiError } from '../../api/errors.ts';
import { parseInventory } from '../../pve/inventory/parse-inventory.ts';
import { examine } from '../run/examine.ts';
import { selectChecks } from '../run/select-checks.ts';

const PRIVILEGES = { 'Sys.Audit': 1, 'VM.Audit': 1, 'Datastore.Audit': 1, 'VM.GuestAgent.Audit': 1 };
const CONFIG = { agent: '1', scsi0: 'tank:a,size=64G', scsi1: 'tank:b,backup=0,size=8G' };
const SILENT = new ApiError('timeout', 'QEMU guest agent is not running', { status: 500 });

test.each([
  ['answers', [], { info: 1, 'get-fsinfo': 1, 'network-get-interfaces': 1 }, ['warning']],
  ['is silent', [], { info: 1 }, ['info']],
  ['is spared', ['agents'], {}, ['info']],
])('an agent that %s is asked no more than it takes to judge an excluded disk', async (how, skip, requests, severities) => {
  const inventory = parseInventory([
    { type: 'node', node: 'n1', status: 'online', maxmem: 1 },
    { type: 'qemu', vmid: 100, node: 'n1', status: 'running' },
  ]);
  const asked: Record<string, number> = {};
  const call = stubCall((path, _, query) => {
    if (path === '/access/permissions') return { [String(query['path'] ?? '/')]: PRIVILEGES };
    if (path === '/cluster/backup') return [{ id: 'nightly', all: 1, storage: 'pbs', schedule: '02:00' }];
    if (path === '/storage') return [{ storage: 'pbs', type: 'pbs', server: '192.0.2.40', content: 'backup' }];
    if (path.endsWith('/pending')) return Object.entries(CONFIG).map(([key, value]) => ({ key, value }));
    const [, command] = path.split('/agent/');
    if (command === undefined) return [];
    asked[command] = (asked[command] ?? 0) + 1;
    return how === 'is silent' ? SILENT : { result: [{ mountpoint: '/var/lib/mysql', 'total-bytes': 8e9, 'used-bytes': 1 }] };
  });
  Object.assign(call.session.health, { skip });
  const request = { checks: selectChecks({ check: ['B13', 'G28'] }), isAboutAll: false };
  const { verdict } = await examine(call, { ...scopeOf([]).base, inventory }, request);
  expect([asked, verdict.findings.map(({ severity }) => severity)]).toEqual([requests, severities]);
});
