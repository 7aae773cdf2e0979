import { describe, expect, test } from 'vitest';
import type { CurrentFinding } from '../findings/health-run.ts';
import { hasNews } from './compare/news.ts';
import { findOwnNews, type OwnNewsOptions } from './own-news.ts';
import type { CurrentRun } from './runs.ts';

const PVE = { cluster: undefined, nodes: ['pve'] };
const at = (name: string, ...addresses: string[]) => ({ name, addresses });
const ALARM: CurrentFinding = { check: 'PVE-D01', on: '100', label: '100 mail', what: '', severity: 'critical' };
const INFO: CurrentFinding = { ...ALARM, on: '101', label: '101 wiki', severity: 'info' };

/** A run on a stand-alone node called `pve`, as all are here. */
function run(more: Partial<CurrentRun>): CurrentRun {
  const nothing = { findings: [], carried: [], mainDataGaps: [], unreadablePlaces: [], missingPrivileges: [], entries: [] };
  const cluster = more.configuredAs?.name ?? 'pve';
  return { ...nothing, asOf: 0, release: '1', checksRun: ['PVE-D01'], cluster, own: PVE, ...more };
}

const news = (today: Partial<CurrentRun>, page: Partial<CurrentRun>, options: OwnNewsOptions) =>
  findOwnNews(run(today), { ...options, previous: run(page) }, { checks: [], nodeOf: () => undefined });

describe('a page with an identity', () => {
  const [home, lab] = [at('home', 'x'), at('lab', 'y')];

  test.each([
    ['its own', home, [lab], true],
    ['the one from variables', at('default', 'x'), [lab], true],
    ['its own, under an earlier name', at('old', 'x'), [lab], true],
    ['its own, under the name that another has now', at('lab', 'x'), [lab], true],
    ['its own, at an earlier address', at('home', 'z'), [lab], true],
    ['its own, with one of its earlier addresses', at('old', 'z', 'x'), [lab], true],
    ['that of the cluster which was first', lab, [lab], false],
    ['that of a cluster from variables which is now second', at('default', 'y'), [lab], false],
    ['that of the cluster which had its name', at('home', 'y'), [lab], false],
    ["that of another, at that one's earlier address", at('lab', 'z'), [lab], false],
    ['that of a twin at the same address', at('lab', 'x'), [at('lab', 'x')], false],
    ['that of a removed cluster', lab, [], false],
  ])('and no certificate authority is compared or not: %s', (_, configuredAs, others, isCompared) => {
    const { comparison } = news({ configuredAs: home }, { configuredAs, findings: [ALARM] }, { others });
    expect(comparison !== undefined).toBe(isCompared);
  });

  test.each([
    ['the same, under another name and address', at('old', 'z'), 'A', [lab], true],
    ["the same, but a clone's", lab, 'A', [lab], false],
    ['another, from variables with the same address', at('default', 'x'), 'B', [lab], true],
    ['another, under the same name and address', home, 'B', [lab], true],
    ['another, under another name at the same address', at('old', 'x'), 'B', [lab], false],
    ["another, under the only cluster's earlier name", at('old', 'x'), 'B', [], true],
    ["another, at the only cluster's earlier address", at('home', 'z'), 'B', [], false],
    ['another, because the only node was reinstalled', home, 'B', [], true],
    ['the same, from variables with an earlier address', at('default', 'z'), 'A', [lab], true],
  ])('and a certificate authority is compared or not: %s', (_, configuredAs, ca, others, isCompared) => {
    const { comparison } = news({ configuredAs: home, ca: 'A' }, { configuredAs, ca, findings: [ALARM] }, { others });
    expect(comparison !== undefined).toBe(isCompared);
  });
});

describe('a page without an identity', () => {
  const configuredAs = at('home', 'x');
  const namesake = { ...at('lab', 'y'), own: PVE };
  const page = { findings: [ALARM, INFO] };

  test.each([
    ['as it was', [ALARM, INFO]],
    ['with a new info', [ALARM, INFO, { ...INFO, on: '102' }]],
  ])('that fits several clusters keeps one silent that is %s', (_, findings) => {
    expect(hasNews(news({ configuredAs, findings }, page, { others: [namesake] }))).toBe(false);
  });

  test.each([
    ['lacks an alarm', [INFO]],
    ['lacks an info', [ALARM]],
    ['has another alarm too', [ALARM, INFO, { ...ALARM, on: '102' }]],
    ['has the alarm on another guest with that VMID', [{ ...ALARM, label: '100 shop' }, INFO]],
  ])("that fits several clusters isn't compared with one that %s", (_, findings) => {
    expect(news({ configuredAs, findings }, page, { others: [namesake] }).comparison).toBeUndefined();
  });

  test.each([
    ['the other has other nodes', 'pve', 'home', { ...namesake, own: { cluster: undefined, nodes: ['attic'] } }, true],
    ['its title is the configured name', 'home', 'home', namesake, true],
    ["the other doesn't respond", 'pve', 'home', at('lab', 'y'), false],
    ["the cluster was given the node's name", 'pve', 'pve', namesake, false],
    ["its title is a removed cluster's", 'old', 'home', namesake, false],
  ])('can resolve an alarm or not if %s', (_, cluster, name, other, isCompared) => {
    const { comparison } = news({ configuredAs: at(name, 'x') }, { ...page, cluster }, { others: [other] });
    expect(comparison !== undefined).toBe(isCompared);
  });
});

test.each([
  ['its own page', { configuredAs: at('home', 'x') }, true, 5],
  ["another's page", { configuredAs: at('lab', 'y') }, true, undefined],
  ["a page that may be another's", { findings: [ALARM] }, true, undefined],
  ["another's page, if the marker names this cluster", { configuredAs: at('lab', 'y') }, false, 5],
])('an earlier failure counts or not beside %s', (_, page, isFailureAnonymous, expected) => {
  const options = { others: [at('lab', 'y')], failedSince: 5, isFailureAnonymous };
  expect(news({ configuredAs: at('home', 'x') }, page, options).failedSince).toBe(expected);
});
