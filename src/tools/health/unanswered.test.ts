import { afterEach, expect, test } from 'vitest';
import { finds, verdictOn } from '../../../test/support/findings.ts';
import { type Harness, openHarness } from '../../../test/support/harness.ts';
import { onNode, onStorage } from '../../findings/finding.ts';
import type { Unchecked } from '../../health/engine/missing-data.ts';
import { NO_QUORUM } from '../../pve/api/outages.ts';
import { unansweredFirst, withoutUnanswered } from './unanswered.ts';

const CLEAR = '0 critical';
const check = finds('D01', 'disks', 'critical', { on: onNode('n1'), evidence: 'x' });
const lacking = (part: Partial<Unchecked>, checks: (typeof check)[] = []) => ({
  ...verdictOn(checks),
  unchecked: [{ check, why: '', whole: false, what: 'disks', isUnread: false, ...part }],
});

test.each<[Partial<Unchecked>, string]>([
  [{ kind: 'timeout', nodes: ['n2'] }, "Couldn't read disks from n2"],
  [{ kind: 'upstream', nodes: ['n1', 'n2', 'n3'] }, "Couldn't read disks from 3 nodes"],
  [{ isLate: true, nodes: ['n2'] }, "Couldn't read disks from n2"],
  [{ kind: 'unreachable' }, "Couldn't read disks (partly)"],
  [{ isDown: true, nodes: ['n2'] }, 'No answer from n2'],
])('%j comes before an all-clear', (part, first) => {
  expect(unansweredFirst({ verdict: lacking(part), outages: [] }, CLEAR)).toBe(`${first}. ${CLEAR}`);
});

test.each<Partial<Unchecked>>([
  { needs: { privilege: 'Sys.Audit', path: '/' } },
  { skipped: 'budget' },
  { skipped: 'unable', kind: 'upstream' },
  { kind: 'not-found' },
])('%j is no failure to answer', (part) => {
  expect(unansweredFirst({ verdict: lacking(part), outages: [] }, CLEAR)).toBe(CLEAR);
});

test('what begins the headline is not named again, and everything else is', () => {
  const left = (part: Partial<Unchecked>, checks: (typeof check)[] = []) =>
    withoutUnanswered({ verdict: lacking(part, checks), outages: [] }).unchecked.length;
  expect([left({ kind: 'timeout' }), left({ isDown: true, nodes: ['n2'] })]).toEqual([0, 0]);
  expect([left({ skipped: 'budget' }), left({ kind: 'timeout' }, [check])]).toEqual([1, 1]);
});

test('an outage or a critical finding keeps the first place', () => {
  expect(unansweredFirst({ verdict: lacking({ kind: 'timeout' }), outages: [NO_QUORUM] }, 'x')).toBe('x');
  expect(unansweredFirst({ verdict: lacking({ kind: 'timeout' }, [check]), outages: [] }, 'x')).toBe('x');
});

test('a storage that is usually away is no news, but one that has just gone is', () => {
  const headlineWith = (severity: 'info' | 'warning') => {
    const away = finds('S01', 'storage', severity, { on: onStorage('usb'), evidence: 'x' });
    return unansweredFirst(
      { verdict: lacking({ kind: 'unreachable', places: [{ storage: 'usb' }] }, [away]), outages: [] },
      CLEAR,
    );
  };
  expect([headlineWith('info'), headlineWith('warning')]).toEqual([CLEAR, `Couldn't read disks (usb). ${CLEAR}`]);
});

let harness: Harness | undefined;
afterEach(() => harness?.close());

test("check_health names a node that failed to answer first, in its headline and in the page's verdict", async () => {
  harness = await openHarness();
  harness.demo.faults.add({ kind: 'status-500', match: '/nodes/pve2/dns' });
  const { structured, whole } = await harness.call(
    'check_health',
    { check: ['N13'], node: 'pve2' },
    { form: 'structured', whole: true },
  );
  const first = expect.stringMatching(/^Couldn't read [^.]* from pve2\./);
  expect(structured).toMatchObject({ summary: first });
  expect(whole).toMatchObject({ verdict: { says: first } });
});
