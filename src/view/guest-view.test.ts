import { expect, test } from 'vitest';
import { columns, drawnAt, partNamed, visible } from '../../test/support/drawn.ts';
import { NONE_SEEN } from '../findings/titles.ts';
import { toText } from './tree.ts';

test.each([
  [{ status: 'running', agent: 'disabled' }, 'no agent'],
  [{ status: 'running', agent: 'not responding' }, 'agent not responding'],
  [{ status: 'stopped', agent: 'enabled' }, 'not running'],
])('a guest without an address says why: %o', (guest, why) => {
  const network = partNamed(drawnAt('guest/100', { Guest: { guest, nics: columns({ nic: 'net0' }) } }), 'Network');
  expect(toText(visible(network, 'h2'))).toContain(`(${why})`);
});

test('infos never stand under "No problems found"', () => {
  const finding = { trouble: 'G07 info', severity: 'info' };
  const troubles = columns({ ...finding, id: 'PVE-G07' });
  const Health = { verdict: { says: NONE_SEEN, is_quiet: false }, troubles, details: columns({ ...finding, check: 'PVE-G07' }) };
  const headingOf = (health) => toText(partNamed(drawnAt('guest/100', { Health: health }), 'Findings'));
  expect(headingOf(Health)).not.toContain('No problems');
  expect(headingOf({ verdict: Health.verdict })).toContain(NONE_SEEN);
});

test('an agent that responds is no proof of no address, since the request for its addresses can fail', () => {
  const Guest = { guest: { status: 'running', agent: 'responding' }, nics: columns({ nic: 'net0' }) };
  expect(toText(visible(partNamed(drawnAt('guest/100', { Guest }), 'Network'), 'h2'))).toMatch(/^no known address/);
});
