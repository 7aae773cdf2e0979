import { expect, test } from 'vitest';
import { newsOver } from '../../../test/support/changes-after.ts';
import { findingsOf } from '../../../test/support/findings-of.ts';
import { factsOf } from '../../../test/support/health-facts.ts';
import { parseRelease } from '../../api/release.ts';
import { checkContext } from '../../findings/check.ts';
import { versionChecks } from './versions.ts';

test('the headline names the release that is out of support', () => {
  expect(findingsOf('V04', { release: { major: 7, minor: 4, text: '7.4' } })).toMatchObject([
    { fault: 'release 7', headline: 'Proxmox VE 7 is no longer supported' },
  ]);
});

test.each([
  ['the node that answers was upgraded first', '9.2.2', { n1: '9.2.2', n2: '8.4.21' }, [['release 8', 'ssh n2 pve8to9 --full']]],
  ['no node was upgraded', '8.4.21', { n1: '8.4.21', n2: '8.4.1' }, [['release 8', 'pve8to9 --full']]],
  ['all were', '9.2.2', { n1: '9.2.2', n2: '9.1.0' }, []],
  ["a node's version is unknown", '9.2.2', { n1: '9.2.2', n2: undefined }, []],
])('an unsupported release, if %s', (_, entry, managers, expected) => {
  const versions = new Map(Object.entries(managers).map(([node, manager]) => [node, { packages: [], manager }]));
  const later = checkContext(Date.UTC(2027, 0), {});
  const check = versionChecks.find(({ id }) => id === 'PVE-V04');
  const findings = check.judge(factsOf({ release: parseRelease(entry), versions }), later);
  expect(findings.map(({ fault, command }) => [fault, command])).toEqual(expected);
});

test('an unsupported release names the nodes that still run it, and is found without their versions too', () => {
  const versions = new Map(
    Object.entries({ n1: '9.2.2', n2: '7.4.1' }).map(([node, manager]) => [node, { packages: [], manager }]),
  );
  expect(findingsOf('V04', { release: parseRelease('9.2.2'), versions })[0].evidence).toContain('on n2,');
  versions.delete('n2');
  expect(findingsOf('V04', { release: parseRelease('7.4.1'), versions })).toMatchObject([{ command: 'pve7to8 --full' }]);
});

test("an unsupported release isn't resolved while the nodes' versions can't be read", () => {
  const release = parseRelease('9.2.2');
  const on = (manager) => ({ release, versions: new Map([['n2', { packages: [], manager }]]) });
  const own = versionChecks.filter(({ id }) => id === 'PVE-V04');
  expect(newsOver(own, [on('7.4.1'), { release, versions: undefined }, on('9.2.2')])).toEqual([[], ['resolved PVE-V04 cluster']]);
});
