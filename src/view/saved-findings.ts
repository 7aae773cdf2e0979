/** What a report stores in its page, so that the next report can show what has changed. */
import { currentCheckId } from '../answer/earlier-releases.ts';
import type { Requirement } from '../api/requirement.ts';
import type { CarriedFinding, IncompleteCheck, KnownFinding, Reason, Run } from '../findings/run-record.ts';
import { answerOf, items, number, type Replies, type Row, record, rows, text, texts, time } from './answers.ts';
import { deniedPrivileges, unseenNames } from './not-seen.ts';
import { type Element, h } from './tree.ts';
import { severityOf, troublesOf } from './troubles.ts';

export interface SavedRun extends Run {
  /** For a report that can't read the name. Earlier releases didn't record it. */
  readonly cluster: string | undefined;
}

const META_NAME = 'mcp-proxmox-findings';
const FORMAT = 3;

/** Format 1 didn't record which checks ran. These ran on a cluster of any size; the others only if requests were left. */
const JUDGED_IN_FORMAT_1 = [
  ...Object.entries({ Q: 9, N: 4, S: 6, D: 5, H: 12, R: 5, B: 8, T: 3, G: 6, E: 8 }).flatMap(([letter, last]) =>
    Array.from({ length: last }, (_, index) => `${letter}${String(index + 1).padStart(2, '0')}`),
  ),
  ...['V04', 'M05', 'W03'],
].map((id) => `PVE-${id}`);

/** Takes what is worth saving from a report's replies. */
export function runOf(replies: Replies, release: string): Run {
  const health = answerOf(replies['Health']);
  const open = troublesOf(health).flatMap(({ id, findings }) =>
    findings.map((row) => findingIn({ ...row, under: row['check'] === id ? undefined : id })),
  );
  return {
    asOf: time(health ?? {}, 'as_of') ?? 0,
    release,
    findings: [...open, ...rows(health, 'accepted').map((row) => findingIn({ ...row, accepted: true }))],
    carried: [],
    judged: rows(health, 'judged').map((row) => word(row, 'check')),
    incomplete: rows(health, 'not_judged').map(incompleteIn),
    unseen: unseenNames(replies),
    denied: deniedPrivileges(replies).map(requirementIn),
  };
}

export function savedFindingsTag(run: SavedRun): Element {
  return h('meta', { name: META_NAME, content: JSON.stringify({ format: FORMAT, ...run }) });
}

/** Extracts the findings stored in an earlier report. Returns undefined if the file isn't a report. */
export function parseSavedFindings(html: string): SavedRun | undefined {
  const content = new RegExp(`<meta name="${META_NAME}" content="([^"]*)">`).exec(html)?.[1];
  const saved = content === undefined ? undefined : jsonIn(content);
  if (saved === undefined || !Array.isArray(saved['findings'])) return undefined;
  const list = (key: string): readonly Row[] => items(saved[key]).map(record);
  const release = text(saved, 'release');
  const findings = list('findings').map(release === undefined ? earlierFindingIn : findingIn);
  return {
    cluster: text(saved, 'cluster'),
    asOf: timeIn(saved, 'asOf'),
    release,
    findings,
    carried: list('carried').map(carriedIn),
    judged: 'judged' in saved ? texts(saved, 'judged') : [...JUDGED_IN_FORMAT_1, ...findings.map(({ check }) => check)],
    incomplete: list('incomplete').map(incompleteIn),
    unseen: 'unseen' in saved ? texts(saved, 'unseen') : undefined,
    denied: 'denied' in saved ? items(saved['denied']).map(requirementIn) : undefined,
  };
}

function jsonIn(attribute: string): Row | undefined {
  const json = attribute.replaceAll('&quot;', '"').replaceAll('&lt;', '<').replaceAll('&gt;', '>').replaceAll('&amp;', '&');
  try {
    return record(JSON.parse(json));
  } catch {
    return undefined;
  }
}

function word(row: Row, key: string): string {
  return text(row, key) ?? '';
}

/** A number that no date has is read as 0. */
function timeIn(row: Row, key: string): number {
  return new Date((number(row, key) ?? 0) * 1000).getTime() / 1000 || 0;
}

function findingIn(row: Row): KnownFinding {
  return {
    check: currentCheckId(word(row, 'check')),
    on: word(row, 'on'),
    fault: text(row, 'fault'),
    severity: severityOf(row),
    what: word(row, 'what'),
    label: text(row, 'label') ?? word(row, 'on'),
    node: text(row, 'node'),
    vmid: number(row, 'vmid'),
    under: text(row, 'under'),
    accepted: row['accepted'] === true || undefined,
  };
}

/** Formats 1 and 2 have only an object's name. A guest's is `101`, an HA resource's `vm:101` and a replication job's `101-0`. */
function earlierFindingIn(row: Row): KnownFinding {
  const vmid = /^(?:vm:|ct:)?(\d+)(?:-\d+)?$/.exec(word(row, 'on'))?.[1];
  return findingIn({ ...row, vmid: vmid === undefined ? undefined : Number(vmid), under: texts(row, 'caused_by')[0] });
}

function carriedIn(row: Row): CarriedFinding {
  return { ...findingIn(row), seenAt: timeIn(row, 'seenAt'), despite: texts(row, 'despite') };
}

function incompleteIn(row: Row): IncompleteCheck {
  return { check: word(row, 'check'), nodes: texts(row, 'nodes'), reasons: items(row['reasons']).map(reasonIn) };
}

function reasonIn(saved: unknown): Reason {
  return { id: '', isExact: false, words: typeof saved === 'string' ? saved : word(record(saved), 'words') };
}

function requirementIn(saved: unknown): Requirement {
  if (typeof saved !== 'string') return { privilege: word(record(saved), 'privilege'), path: word(record(saved), 'path') };
  const [privilege = '', path = ''] = saved.split(' on ');
  return { privilege, path };
}
