import { expect, test } from 'vitest';
import { finds, verdictOn } from '../../test/support/findings.ts';
import { guest } from '../../test/support/health-facts.ts';
import type { HealthVerdict } from '../health/run/judge.ts';
import { dataRows, rowContext, textRows } from '../tools/health/finding-rows.ts';
import { causesAmong, problemsIn } from './causes.ts';
import { onGuest, onObject, related, sameFault } from './finding.ts';
import { groupsOf, problemGroups } from './groups.ts';
import type { Severity } from './severity.ts';

const on = (vmid: number, cause?: string) => ({
  on: onGuest(guest(vmid)),
  evidence: 'e',
  causedBy: cause === undefined ? [] : [{ check: `PVE-${cause}`, vmid }],
});
const LOCK = finds('G01', 'guests', 'warning', on(100), on(102));
const JOB = finds('B14', 'backups', 'critical', { ...on(100, 'G01'), on: onObject('nightly', { vmid: 100 }) });
const OLD = finds('B09', 'backups', 'warning', on(100, 'B14'), on(101, 'B14'));

const text = ({ findings }: HealthVerdict, minimum: Severity = 'info') =>
  textRows(problemGroups(findings, minimum), rowContext([]), 200).map((row) => [
    row.severity,
    row.id,
    row.names.join(),
    row.leads_to?.map((c) => c.slice(0, 3)).join(),
  ]);
const data = ({ findings }: HealthVerdict) =>
  dataRows(groupsOf(findings), rowContext([])).map((row) => [row.severity, row.id, row.caused_by]);

test('text has one row for a chain, headed by its worst link; other objects keep their rows', () => {
  expect(text(verdictOn([LOCK, JOB, OLD]))).toEqual([
    ['critical', 'PVE-B14', 'nightly', 'B09'],
    ['warning', 'PVE-B09', '101', undefined],
    ['warning', 'PVE-G01', '102', undefined],
  ]);
  expect(text(verdictOn([LOCK, JOB, OLD]), 'critical')).toHaveLength(1);
});

test('a finding has one severity, so a milder cause is named beside the row that it explains', () => {
  const { findings } = verdictOn([LOCK, JOB]);
  const [row] = textRows(problemGroups(findings), rowContext([]), 200);
  expect(row).toMatchObject({ id: 'PVE-B14', severity: 'critical', caused_by: ['G01 Trouble G01: 100 (e)'] });
  expect(text(verdictOn([LOCK]))).toEqual([['warning', 'PVE-G01', '100,102', undefined]]);
});

test('a cause heads its row if nothing that follows from it is more severe', () => {
  const old = finds('B09', 'backups', 'warning', on(100, 'G01'), on(102, 'G01'));
  expect(text(verdictOn([old, LOCK]))).toEqual([['warning', 'PVE-G01', '100,102', 'B09']]);
});

test('data keeps every finding with its own severity, and names its cause', () => {
  expect(data(verdictOn([LOCK, JOB, OLD]))).toEqual([
    ['critical', 'PVE-B14', ['PVE-G01']],
    ['warning', 'PVE-B09', ['PVE-B14']],
    ['warning', 'PVE-G01', undefined],
  ]);
});

test("accepting a cause doesn't accept its consequences", () => {
  const verdict = verdictOn([LOCK, JOB], { acceptances: [{ id: 'PVE-G01', reason: 'known' }] });
  expect(text(verdict)).toEqual([['critical', 'PVE-B14', 'nightly', undefined]]);
  expect(data(verdict)).toEqual([['critical', 'PVE-B14', ['PVE-G01']]]);
});

test('findings that blame each other both stay', () => {
  const verdict = verdictOn([
    finds('G01', 'guests', 'warning', on(100, 'G02')),
    finds('G02', 'guests', 'warning', on(100, 'G01')),
  ]);
  expect(text(verdict).map(([, id]) => id)).toEqual(['PVE-G01', 'PVE-G02']);
});

test('what follows from findings that blame each other is a problem of its own', () => {
  const { findings } = verdictOn([
    finds('G01', 'guests', 'warning', on(100, 'G02')),
    finds('G02', 'guests', 'warning', on(100, 'G01')),
    finds('B09', 'backups', 'warning', on(100, 'G01')),
  ]);
  const heads = problemsIn(findings).map(({ check }) => check.id);
  expect(heads.sort()).toEqual(['PVE-B09', 'PVE-G01', 'PVE-G02']);
});

test('a consequence names its object if that is not the object of the cause', () => {
  const storage = finds('S01', 'storage', 'critical', { on: onObject('nas'), evidence: 'e' });
  const disk = finds('G24', 'guests', 'critical', { ...on(100), causedBy: [{ check: 'PVE-S01', name: 'nas' }] });
  expect(textRows(problemGroups(verdictOn([storage, disk]).findings), rowContext([]), 200)).toMatchObject([
    { leads_to: ['G24 Trouble G24: 100 (e)'] },
  ]);
});

test('findings that are only related share a row, and neither is shown as the cause of the other', () => {
  const beside = { ...on(100), causedBy: related({ check: 'PVE-G01', vmid: 100 }) };
  const lock = finds('G01', 'guests', 'warning', on(100));
  const cells = (severity: Severity) => {
    const { findings } = verdictOn([
      lock,
      finds('G13', 'guests', severity, beside),
      finds('B09', 'backups', 'info', on(100, 'G13')),
    ]);
    return textRows(problemGroups(findings), rowContext([]), 200).map((row) =>
      [[row.id], row.caused_by, row.leads_to, row.related].map((cell) => cell?.map((text) => text.split(' ')[0]).join()),
    );
  };
  expect(cells('warning')).toEqual([['PVE-G01', undefined, undefined, 'G13,B09']]);
  expect(cells('critical')).toEqual([['PVE-G13', undefined, 'B09', 'G01']]);
  const { findings } = verdictOn([lock, finds('G13', 'guests', 'info', beside)]);
  expect(dataRows(groupsOf(findings), rowContext([])).at(-1)).toMatchObject({ caused_by: undefined, related: ['PVE-G01'] });
});

test("text has an object's title, and data its id", () => {
  const { findings } = verdictOn([finds('B03', 'backups', 'info', { on: { name: 'id', title: 'title' }, evidence: 'e' })]);
  const rows = [textRows(problemGroups(findings), rowContext([]), 200), dataRows(groupsOf(findings), rowContext([]))];
  expect(rows.flat()).toMatchObject([{ on: ['title'] }, { on: ['id'] }]);
});

test.each([
  ['a consequence', [{ check: 'PVE-G01', vmid: 100 }], [100]],
  ['the same fault', sameFault({ check: 'PVE-G01', vmid: 100 }), [100]],
  ['a related finding', related({ check: 'PVE-G01', vmid: 100 }), []],
  [
    'what follows from one and is related to another',
    [...related({ check: 'PVE-G01', vmid: 100 }), { check: 'PVE-G01', vmid: 102 }],
    [102],
  ],
])('%s is accepted along with these findings', (_, causedBy, vmids) => {
  const { findings } = verdictOn([LOCK, finds('G13', 'guests', 'warning', { ...on(100), causedBy })]);
  expect(findings.flatMap(causesAmong(findings)).map(({ finding }) => finding.on.vmid)).toEqual(vmids);
});
