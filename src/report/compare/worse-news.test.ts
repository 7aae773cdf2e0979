import { describe, expect, test } from 'vitest';
import { CHECK } from '../../findings/check-ids.ts';
import { DAY } from '../../util/time/durations.ts';
import type { SavedRun } from '../runs.ts';
import { NO_NEWS } from './classify-changes.ts';
import { findNews } from './news.ts';

const alarm = (check, on, more = {}) => ({ check, on, label: on, what: '', severity: 'critical', ...more });
const nearlyFull = (more = {}) => alarm(CHECK.storageFull, 'vms', { title: 'nearly full', ...more });
const full = (more = {}) => nearlyFull({ title: 'full', stopsWrites: 'all', ...more });
const partlyFull = () => full({ stopsWrites: 'some' });
const pool = (more = {}) => alarm(CHECK.zfsPoolFillingUp, 'tank', more);
const fullPool = () => pool({ title: 'full', stopsWrites: 'all' });
const because = (check) => ({ causes: [{ check }] });
const CHECKS_RUN = Object.values(CHECK);
const FACT_VALUES = [{ checks: CHECKS_RUN, objects: [] }];
const gapIn = (check) => [{ check, nodes: [], reasons: [{ id: 'timeout', isExact: true, words: 'timed out' }] }];

/** Makes a report each day, and returns the later ones. A day is a list of findings, or a part of a run. */
function reportsOver(days, { upgradeFrom = (saved) => saved, remindAfter = undefined } = {}) {
  let previous: SavedRun | undefined;
  const reports = days.map((day, index) => {
    const run = {
      ...{ findings: [], carried: [], mainDataGaps: [], unreadablePlaces: [], missingPrivileges: [], entries: [] },
      ...{ asOf: index * DAY, release: '1', checksRun: CHECKS_RUN, factValues: FACT_VALUES },
      ...(Array.isArray(day) ? { findings: day } : day),
    };
    const news = findNews(run, { previous, remindAfter }, { checks: [], nodeOf: () => undefined });
    // A page doesn't keep `stopsWrites`.
    const saved = { ...news.saved, findings: news.saved.findings.map(({ stopsWrites, ...finding }) => finding) };
    previous = index === 0 ? upgradeFrom(saved) : saved;
    return news;
  });
  return reports.slice(1);
}

/** Returns what each later day announces about these findings, such as `worse vms`. */
function newsOver(days, options = {}) {
  return reportsOver(days, options).map(({ comparison: { changes } }) =>
    changes
      .filter(({ kind, finding }) => !NO_NEWS.includes(kind) && finding.check !== CHECK.dataUnreadable)
      .map(({ kind, finding }) => `${kind} ${finding.on}`)
      .join(),
  );
}

describe('being full', () => {
  test.each([
    CHECK.storageFull,
    CHECK.zfsPoolFillingUp,
    CHECK.thinMetadataFull,
    CHECK.nonStorageThinPoolFull,
    CHECK.rootFileSystemFull,
    CHECK.datastoreFillingUp,
    CHECK.pbsRootFileSystemFull,
  ])('is news once for as long as %s stays critical', (check) => {
    const days = [nearlyFull, full, full, nearlyFull, full].map((state) => [state({ check })]);
    expect(newsOver(days)).toEqual(['worse vms', '', '', '']);
  });

  test.each([
    ['is not repeated after a first report that said so', [[full()], [nearlyFull()], [full()]], ['', '']],
    [
      'is news again after the alarm was only a warning',
      [[full()], [nearlyFull({ severity: 'warning' })], [nearlyFull()], [full()]],
      ['better vms', 'worse vms', 'worse vms'],
    ],
    [
      'is news if some writes fail, and once more if all do',
      [[nearlyFull()], [partlyFull()], [full()], [partlyFull()], [full()]],
      ['worse vms', 'worse vms', '', ''],
    ],
    ['is no news in an info', [[nearlyFull({ severity: 'info' })], [full({ severity: 'info' })]], ['']],
    [
      'is news once if only being nearly full is accepted',
      [[nearlyFull({ accepted: true })], [full()], [nearlyFull({ accepted: true })], [full()]],
      ['new vms', '', ''],
    ],
    [
      'is news again after being nearly full was newly accepted',
      [[full()], { findings: [nearlyFull({ accepted: true, acceptedBy: 'k' })], entries: [{ key: 'k', text: '' }] }, [full()]],
      ['accepted vms', 'new vms'],
    ],
    ['is news when its acceptance ends', [[full()], [full({ accepted: true })], [full()]], ['', 'new vms']],
    ['is no news while it is accepted', [[nearlyFull({ accepted: true })], [full({ accepted: true })]], ['']],
    [
      "is not another check's write stop",
      [[nearlyFull({ check: CHECK.faultInJournal })], [full({ check: CHECK.faultInJournal })]],
      [''],
    ],
    [
      "is not repeated after a day on which it couldn't be read",
      [[full()], [nearlyFull()], { mainDataGaps: gapIn(CHECK.storageFull) }, [full()]],
      ['', '', ''],
    ],
    [
      "doesn't wait for data that could only have lowered its severity",
      [[nearlyFull()], { findings: [full()], optionalDataGaps: gapIn(CHECK.storageFull) }, [full()]],
      ['worse vms', ''],
    ],
    [
      'is still news if it was held back when it first happened',
      [
        [nearlyFull({ severity: 'warning' })],
        { findings: [full()], optionalDataGaps: gapIn(CHECK.storageFull) },
        [nearlyFull()],
        [full()],
      ],
      ['', 'worse vms', 'worse vms'],
    ],
    [
      'is news although its pool was known to be nearly full',
      [[pool()], [pool(), full(because(CHECK.zfsPoolFillingUp))]],
      ['new vms'],
    ],
    [
      'stays held back if it was never announced, and its pool is known to be full',
      [
        [fullPool()],
        [fullPool(), nearlyFull(because(CHECK.zfsPoolFillingUp))],
        [fullPool(), full(because(CHECK.zfsPoolFillingUp))],
      ],
      ['', ''],
    ],
    ['is no news if its pool was known to be full', [[fullPool()], [fullPool(), full(because(CHECK.zfsPoolFillingUp))]], ['']],
  ])('%s', (_, days, expected) => {
    expect(newsOver(days)).toEqual(expected);
  });

  test.each([
    ['was nearly full', nearlyFull(), full(), ['regraded vms', '', '']],
    ['was full', full(), full(), ['', '', '']],
    ['had no title, and takes some writes', nearlyFull({ title: undefined }), partlyFull(), ['', '', '']],
  ])('after an upgrade, if it %s', (_, before, now, expected) => {
    const upgradeFrom = (saved) => ({ ...saved, release: '0', announcedKeys: [] });
    expect(newsOver([[before], [now], [nearlyFull()], [now]], { upgradeFrom })).toEqual(expected);
  });

  test('restarts the time until the next reminder', () => {
    const reports = reportsOver([[nearlyFull()], [nearlyFull()], [full()], [full()], [full()]], { remindAfter: 2 * DAY });
    expect(reports.map(({ reminders }) => reminders.length)).toEqual([0, 0, 0, 1]);
  });
});

test.each([
  [CHECK.vmHalted, ['new 100', '']],
  [CHECK.guestDownDespiteStart, ['new 100', '']],
  [CHECK.qemuNotResponding, ['new 100', '']],
  [CHECK.guestOsNotResponding, ['new 100', '']],
  [CHECK.vmCannotStart, ['', '']],
])('%s, whose cause is known, brings %j', (check, expected) => {
  const effect = alarm(check, '100', because(CHECK.storageFull));
  expect(newsOver([[full()], [full(), effect], [full(), effect]])).toEqual(expected);
});

describe('a disk that is out of its pool again', () => {
  const out = (more = {}) => alarm(CHECK.zfsPoolUnhealthy, 'tank', { fault: 'sdb', fadesWith: 'reboot', ...more });
  const resets = [{ on: 'tank', at: DAY, faults: ['sdb'] }];
  const unread = { mainDataGaps: gapIn(CHECK.zfsPoolUnhealthy) };
  const others = [out({ fault: 'sdc' }), out({ on: 'rpool' })];
  const failing = alarm(CHECK.diskFailing, 'sdb');

  test.each([
    ['is news', [[out()], { resets }, [out()], [out()]], ['', 'new tank', '']],
    [
      'is news although the disk is known to be failing',
      [[failing, out()], { findings: [failing], resets }, [failing, out(because(CHECK.diskFailing))]],
      ['', 'new tank'],
    ],
    [
      "is news although the pool couldn't be read in between",
      [[out()], { resets }, unread, unread, [out()], [out()], unread, [out()]],
      ['', '', '', 'new tank', '', '', ''],
    ],
    [
      'is news while other disks are out, in this pool and another',
      [[out(), ...others], { findings: others, resets }, [out(), ...others]],
      ['', 'new tank'],
    ],
    [
      'is no news if it only has errors again',
      [[out({ check: CHECK.zfsDeviceFaults })], { resets }, [out({ check: CHECK.zfsDeviceFaults })]],
      ['', ''],
    ],
    ["is no news if the pool merely wasn't read", [[out()], unread, [out()]], ['', '']],
  ])('%s', (_, days, expected) => {
    expect(newsOver(days)).toEqual(expected);
  });

  test('is no news if it never came back, while its pool was suspended', () => {
    const [, last] = newsOver([[out()], { findings: [out({ fault: 'SUSPENDED sdb' })], resets }, [out()]]);
    expect(last).not.toContain('new');
  });
});
