import { expect, test } from 'vitest';
import { LIVE_PAGE, linksIn } from '../../test/support/drawn.ts';
import { viewAt } from './views.ts';

const proxmoxUrl = 'https://pve.example:8006/prefix';
const FAILURE = { error: 'Error (node-unreachable): pve1 is offline.' };

test.each([
  ['guest/100', { Guest: { answer: { guest: { type: 'qemu' } } } }, ['qemu%2F100']],
  ['guest/200', { Guest: { answer: { guest: { type: 'lxc' } } } }, ['lxc%2F200']],
  ['metrics/node/pve1', { Metrics: FAILURE }, ['node%2Fpve1']],
  ['incidents/day/pve1', { Incidents: FAILURE }, ['node%2Fpve1']],
  ['metrics/storage/nas', { Metrics: { answer: { subject: { node: 'pve2' } } } }, ['storage%2Fpve2%2Fnas']],
  ['metrics/node/a%3A5%23%22', {}, ['node%2Fa%3A5%23%22']],
  ['metrics/storage/nas', { Metrics: FAILURE }, []],
  ['incidents/day', {}, []],
])('#%s leads to its object in Proxmox VE, if the page has that address', (route, replies, ids) => {
  const outward = (context) => linksIn(viewAt(route).draw(context, replies)).filter((href) => !String(href).startsWith('#'));
  expect(outward({ ...LIVE_PAGE, proxmoxUrl })).toEqual(ids.map((id) => `${proxmoxUrl}/#v1:0:=${id}`));
  expect(outward(LIVE_PAGE)).toEqual([]);
});
