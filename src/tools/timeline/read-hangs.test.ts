import { expect, test } from 'vitest';
import { guest, scopeOf } from '../../../test/support/health-facts.ts';
import { HomeLab } from '../../../test/support/home-lab.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { ApiError } from '../../api/errors.ts';
import { readHangs } from './read-hangs.ts';

test.each([
  ['answer', { 'running-qemu': '10.0.2' }, 30, []],
  ['are silent', {}, 8, ['limit']],
])('if the monitors of 30 VMs on a node %s', async (_, fromMonitor, askedCount, cut) => {
  const guests = Array.from({ length: 30 }, (_, index) => guest(100 + index, { node: 'n1', type: 'qemu', status: 'running' }));
  const asked = new Set();
  const call = stubCall((path, { vmid }) => {
    if (!path.endsWith('/status/current')) return new ApiError('upstream', 'Not part of this test.');
    asked.add(vmid);
    return { status: 'running', qmpstatus: 'running', ...fromMonitor };
  });
  const { omissions } = await readHangs(call, { ...scopeOf(['n1']).base.inventory, guests }, guests, 0);
  expect(asked.size).toBe(askedCount);
  expect(omissions.map(({ cause }) => cause)).toEqual(cut);
});

test.each([
  ['is read', false, 1],
  ["can't be read, which may excuse it", true, 0],
])('a paused VM that starts at boot, if its configuration %s', async (_, fails, outages) => {
  const lab = new HomeLab();
  lab.addGuest(100, { live: { qmpstatus: 'paused' } });
  lab.fails = ({ path }) => (fails && path.endsWith('/pending') ? { status: 500, reason: 'broken' } : undefined);
  const { structured } = await lab.ask('get_incident_timeline', {}, { form: 'structured' });
  expect(structured.events.filter(({ source }) => source === 'guest')).toHaveLength(outages);
  expect(/VM 100/.test(structured.coverage_why ?? '')).toBe(fails);
});
