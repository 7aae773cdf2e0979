import { expect, test } from 'vitest';
import { knownChecks } from '../../../health/all-checks.ts';
import { DAY, HOUR, MINUTE } from '../../../util/time/durations.ts';
import { toHtml } from '../../../view/tree.ts';
import { parseSavedFindings, savedFindingsTag } from '../../saved/saved-findings.ts';
import { findNews, hasBadNews, hasNews } from '../news.ts';

const finding = (check, severity, more = {}) => ({ check: `PVE-${check}`, on: 'x', label: 'x', what: check, severity, ...more });
const FAILING = finding('B14', 'warning', { fault: '100' });
const OFTEN = finding('B17', 'warning');

/** The findings of a day in a diary. On a day marked `?`, nothing can be checked. */
const SIGNS = {
  '.': [],
  '?': [],
  W: [finding('S03', 'warning')],
  C: [finding('S03', 'critical')],
  i: [finding('S03', 'info')],
  P: [finding('S08', 'warning')],
  E: [finding('S03', 'warning'), finding('B06', 'warning', { under: 'PVE-S03' })],
  V: [finding('G37', 'warning')],
  F: [FAILING],
  G: [{ ...FAILING, fault: '102' }],
  X: [{ ...FAILING, fault: 'n1', severity: 'critical' }],
  R: [{ ...FAILING, isBeingFixed: true }],
  A: [{ ...FAILING, accepted: true }],
  L: [finding('B09', 'warning', { on: '102', causes: [{ check: 'PVE-B14', name: 'x' }] })],
  Y: [FAILING, { ...OFTEN, node: 'n2' }],
  Z: [{ ...OFTEN, node: 'n2' }],
  a: [{ ...OFTEN, accepted: true }],
  K: [finding('S03', 'critical', { on: 'y' })],
  w: [finding('S03', 'warning', { on: 'y' })],
  T: [finding('T01', 'warning', { under: 'PVE-B14' })],
  M: [finding('N18', 'warning', { fault: 'limit-oom' })],
  m: [finding('N18', 'info', { fault: 'limit-oom' })],
  O: [OFTEN],
  B: [FAILING, OFTEN],
  U: [finding('S01', 'info', { isUnexpectedAbsence: true })],
  u: [finding('S01', 'info', { isUnexpectedAbsence: false })],
  D: [finding('S01', 'warning', { under: 'PVE-B14', isUnexpectedAbsence: true })],
  d: [finding('S01', 'warning', { under: 'PVE-B14', isUnexpectedAbsence: false })],
  N: [finding('Q02', 'info', { isUnexpectedAbsence: true })],
};
const CHECKS = [...new Set(Object.values(SIGNS).flatMap((findings) => findings.map(({ check }) => check)))];

function runOn(sign: string, asOf: number) {
  const factValues = sign === '?' ? [] : [{ checks: CHECKS, objects: [] }];
  const nothing = { carried: [], mainDataGaps: [], unreadablePlaces: [], missingPrivileges: [], entries: [] };
  return { ...nothing, asOf, cluster: 'a', release: '1', checksRun: CHECKS, findings: SIGNS[sign], factValues };
}

const saveAndLoad = (run) => parseSavedFindings(toHtml(savedFindingsTag(run)));

/** Returns a sign for each day: `!` for an alarm, `R` for one that is announced as recurring, `+` for good news. */
function messagesFor(diary: string, reportsPerDay = 1, first = runOn('.', 0)): string {
  let previous = saveAndLoad(first);
  const signOf = (news) => {
    if (!hasBadNews(news)) return hasNews(news) ? '+' : '';
    return news.comparison.changes.some(({ isRecurring }) => isRecurring) ? 'R' : '!';
  };
  const days = [...diary].map((sign, day) =>
    Array.from({ length: reportsPerDay }, (_, report) => {
      const asOf = (day + 1) * (DAY - MINUTE) + report * HOUR;
      const news = findNews(runOn(sign, asOf), { previous }, { checks: knownChecks, nodeOf: () => undefined });
      previous = saveAndLoad(news.saved);
      return signOf(news);
    }),
  );
  return days.map((signs) => signs.join('') || '.').join('');
}

test.each([
  ['an alternating warning', 'W.W.WW.W.........', '!+R............+.'],
  ['a weekly one', 'W......W......W........', '!+.....R..............+'],
  ['a return on the eighth day', 'W........W.', '!+.......R.'],
  ['a later return', 'W.........W.', '!+........!+'],
  ['a warning that falls back to an info', 'WiWiWiiiiiiiii', '!+R.........+.'],
  ['a forecast that comes true', 'P.W.P.', '!+R...'],
  ['a side effect', 'E.E.E.', '!+R...'],
  ['an announced return that lasts', 'W.WWW.', '!+R..+'],
  ['an event that returns for several days in a row', 'MmMMMmMMMM', '!.R.......'],
  ['a silent return that lasts', 'W.W.WWWW.', '!+R...!.+'],
  ['a return that turns critical', 'W.W.C.W.', '!+R.!+R.'],
  ['a critical finding', 'C.C.C.', '!+!+!+'],
  ['a fault that waits for a person', 'V.V.V.', '!+!+!+'],
  ["another guest's failure, and its all-clear", 'F.FGF.', '!+R!+.'],
  ['a warning that a critical fault of its object has replaced', 'F.FXXXXXXXXXX.', '!+R!.........+'],
  ['an alarm whose possible cause is held open, but away', 'F.F.L.', '!+R.!+'],
  ['returns that are being fixed', 'F.R.RR.R.RRR.', '!+...R.....!+'],
  ['a return that was never announced', 'F.R.........', '!+..........'],
  ['a return that is accepted', 'F.F.AAA.........', '!+R.............'],
  ['"fails often" on another node', 'F.YZZZZZZZZZ', '!+R.......+.'],
  ['"fails often" accepted', 'F.Faaaaaaaaa', '!+R.......+.'],
  ["a warning beside another object's critical fault", 'W.WKKKKKKKKK', '!+R!......+.'],
  ['the same warning on another object', 'W.w.', '!+!+'],
  ['a warning beside a critical fault of another area', 'F.FCCCCCCCCC', '!+R!......+.'],
  ['a critical return that eases', 'W.CW.', '!+!++'],
  ['an event', 'T.T.T', '!.!.!'],
  ["days that can't be checked", 'W.W.????????.', '!+R.........+'],
  ['"fails often" ending first', 'F.F.BOO.......', '!+R.!.......+.'],
  ['"fails often" ending last', 'F.F.BOOOOOOOOOO..', '!+R.!..........+.'],
  ['"fails often" returning', 'O.OOO.OOO.', '!+R.......'],
  ['an unused storage', 'U.U.uU.........U', '!..............!'],
  ['an unused storage that stays away', 'U.UUUuU.U', '!...!....'],
  ['a sleeping storage that no longer wakes', 'uuuuUU', '....!.'],
  ["a failing job's storage that stays away", 'D.D.DDDD', '!+R...!.'],
  ['one that usually does', 'd.d.dddd', '!+R.....'],
  ['a spare node', 'N.NNNN..........N', '!................'],
])('%s', (_, diary, messages) => {
  expect(messagesFor(diary)).toBe(messages);
});

test("a return that ended before it was announced isn't held", () => {
  const postponed = { ...SIGNS.W[0], toldAs: 'info', recurrence: { returnedAt: 0, isAnnounced: true } };
  const previous = { ...runOn('.', 0), findings: [postponed] };
  expect(findNews(runOn('.', DAY), { previous }, { checks: knownChecks, nodeOf: () => undefined }).saved.carried).toEqual([]);
});

test('hourly reports count days too', () => {
  expect(messagesFor('W.W.W.........', 24)).toBe('!+R.........+.');
  expect(messagesFor('W.W.WWW.', 24)).toBe('!+R...!+');
});

test('a storage that was asleep in a report of format 7 is announced when it no longer wakes', () => {
  expect(messagesFor('uUU', 1, { ...runOn('u', 0), announcedKeys: ['PVE-S01 x asleep'] })).toBe('.!.');
});
