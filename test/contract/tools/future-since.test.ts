/** Which tools refuse a `since` that lies in the future. */
import { expect, test } from 'vitest';
import { HOUR, HomeLab, NOW } from '../../support/home-lab.ts';

const [since, until] = [1, 2].map((hours) => new Date(1000 * (NOW + hours * HOUR)).toISOString());

test.each([
  ['check_backup_coverage', { since }],
  ['check_backup_coverage', { since, until }],
  ['get_incident_timeline', { since }],
  ['get_incident_timeline', { since, until }],
  ['get_metrics', { node: 'pve1', since }],
  ['get_metrics', { node: 'pve1', since: new Date(1000 * NOW).toISOString() }],
  ['get_metrics', { node: 'pve1', since, until }],
  ['review_access', { list: 'logins', since }],
  ['review_access', { list: 'logins', since, until }],
])('%s refuses %j', async (tool, args) => {
  const { errorKind, text } = await new HomeLab().ask(tool, args);
  expect([errorKind, text]).toEqual(['bad-argument', expect.stringContaining('since must be in the past')]);
});

test.each([
  ['get_incident_timeline', { since, until, grep: 'error' }],
  ['get_node_log', { node: 'pve1', since }],
  ['list_recent_tasks', { since }],
])("%s takes %j, because a node's clock can be ahead", async (tool, args) => {
  const lab = new HomeLab();
  lab.privileges.push('Sys.Syslog');
  lab.responses['/nodes/{node}/journal'] = [];
  lab.responses['/nodes/{node}/syslog'] = [];
  const { errorKind, text } = await lab.ask(tool, args);
  expect(errorKind, text).toBeUndefined();
});

test("get_metrics doesn't take a period before 1970 for one in the future", async () => {
  const { errorKind, text } = await new HomeLab().ask('get_metrics', { node: 'pve1', until: '5000w' });
  expect(errorKind, text).toBeUndefined();
  expect(text).not.toContain('?Z');
});

test("a timeline takes a period that has begun by the cluster's clock", async () => {
  const lab = new HomeLab();
  lab.dateAhead = 3 * HOUR;
  expect((await lab.ask('get_incident_timeline', { since, until })).errorKind).toBeUndefined();
});
