/** Compares the answer that a call got during an illness with its usual one. */
import { CHECK } from '../../../src/findings/check-ids.ts';
import type { ToolOutcome } from '../../../src/toolkit/run-tool.ts';
import { checkOf, haveSameGaps, sectionsOf } from './answer-data.ts';
import { hits, type Illness, isAboutFailure, type Outcome, type Request } from './illness.ts';
import { falseRows, pairRows } from './judge-rows.ts';
import { falseClaims } from './judge-words.ts';

/**
 * What each tool is about, besides the inventory. It may fail if it got no response to one of these. A list that Proxmox filters
 * silently needs the privileges too, and a request that can hang needs its node's status.
 */
const MAIN_DATA: Readonly<Record<string, readonly RegExp[]>> = {
  check_token_access: [/json\/version/, /\/permissions$/],
  explain_firewall_path: [/\d\/(?:config|pending)/],
  get_backup_server: [/\/admin\/datastore$/],
  get_ceph_status: [/\/ceph\/status/],
  get_cluster_config: [/\/notifications\//, /\/metrics\/server$/],
  get_firewall_rules: [/\/firewall\/rules/, /\/sdn\/vnets(?:\?|$)/],
  get_guest_config: [/\d\/config/],
  get_guest_network: [/\d\/(?:config|pending)/],
  get_metrics: [/rrddata.*AVERAGE/],
  get_node_log: [/\/(?:journal|syslog|log)\b/, /firewall\/log.*start=[1-9]/],
  get_sdn: [/\/ipams\/.*\/status/],
  get_task: [/UPID.*\/status/],
  list_backup_jobs: [/\/cluster\/backup$/],
  list_backup_server_tasks: [/\/tasks\?/, /\/log\b/],
  list_backup_snapshots: [/\/permissions$/, /\/admin\/datastore$/],
  list_ceph_osds: [/\/ceph\/osd$/],
  list_certificates: [/\/certificates\//],
  list_hardware: [/\/hardware\//],
  list_node_disks: [/\/disks\/list/, /\/disks\/smart/, /\/nodes\/[^/]+\/status/],
  list_node_network: [/\/network$/],
  list_pools: [/\/pools$/, /\/pools[/?]/],
  list_recent_tasks: [/\/nodes\/.*\/tasks\?/],
  list_snapshots: [/\/snapshot$/],
  list_storage_content: [
    /json\/storage$/,
    /\/permissions$/,
    /\/permissions\?/,
    /\/(?:content|prunebackups)/,
    /\/nodes\/[^/]+\/status/,
  ],
  list_updates: [/\/apt\//],
  review_access: [/\/permissions$/],
};

/** Only all nodes together show that Ceph isn't set up, so these tools need every response. */
const ASKS_EACH_NODE = ['get_ceph_status', 'list_ceph_osds'];

/** The columns that hold a verdict, whichever tool has them. */
const VERDICT =
  /^(?:state|status|backup_state|can_restore|last_result|action|safe|ready|fits|all_clear|can_write|sees|verdict|live|offline|recovery|quorum|health|gc|result)$/;
/** The values that a verdict may take in place of its usual one. */
const CANT_TELL = /^(?:unknown|can't tell|hidden|unreachable|unread|unseen|unconfirmed|not checked)/;
const TO_FAVOURABLE = /(?: to (?:covered|ok|yes|true|fits|healthy|allowed|migrate live)|from (?:no|unknown) to partly)$/;
/** The keys for scripts that say "yes", or else "no or can't tell". */
const NEEDS_EVIDENCE = /^(?:ready|all_clear)$/;
/** Whether a verdict that has changed is still true, by the usual row. */
const STILL_TRUE = {
  // Proxmox lists a storage as available although the checks find that its writes fail. Like any finding, that can be missed.
  available: ({ state }) => ['impaired', 'unwritable'].includes(state),
  // A guest's state is the worst that is known of it.
  incomplete: (row) => row.state === 'doubtful' || row.backup_state === 'doubtful',
  // A node that is off doesn't say which of its guests are templates.
  covered: (row) => row.state === 'template' || row.backup_state === 'template',
  stale: ({ state }) => state === 'no-job',
  // Its job has left no recent backup either way. The row says that there may be one on the storage that wasn't read.
  'no-usable-backup-found': (row) => row.state === 'stale' || row.backup_state === 'stale',
};
/** What a backup server's datastore and its jobs are called if the datastore answers with an error. */
const OF_FAILED_DATASTORE = ['error', 'cannot-start'];
const RANKS = ['info', 'warning', 'critical'];

const NAMES_GAP =
  /couldn't (?:read|check|be)|can't (?:tell|see|be confirmed)|could be (?:read|checked)|incomplete|limited view|ran out/i;
const NAMES_OUTAGE = /offline|respond|reach|out of date|quorum|unknown|unanswered|(?:n't| not) (?:be )?read/i;

type Call = Outcome<ToolOutcome>;

/** Returns each cell of an answer, by names such as `guests[100 pve1].state`. A finding has one cell for each of its objects. */
function cellsOf(answer): ReadonlyMap<string, unknown> {
  const cells = new Map();
  for (const [name, rows] of sectionsOf(answer)) {
    const names = rows.map((row) => (row === answer[name] ? name : `${name}[${Object.values(row)[0]} ${row.node ?? ''}]`));
    rows.forEach((row, index) => {
      const isUnique = names.indexOf(names[index]) === names.lastIndexOf(names[index]);
      const id = checkOf(row);
      if (id) for (const on of [row.on ?? ''].flat()) addFinding(cells, `${name}[${id} ${on.split(' ')[0]}]`, on, { ...row, id });
      else if (isUnique) for (const [column, value] of Object.entries(row)) cells.set(`${names[index]}.${column}`, value);
    });
  }
  return cells;
}

function addFinding(
  cells,
  name: string,
  on: string,
  { id, severity, evidence = '', caused_by: causes = [], related, leads_to: effects },
): void {
  const finding = {
    id,
    on,
    causes,
    related: [related, effects],
    rank: RANKS.indexOf(severity),
    isInDoubt: /couldn't read|either end may/.test(evidence),
  };
  const other = cells.get(name);
  cells.set(name, { ...(other?.rank >= finding.rank ? other : finding), related: [other?.related, finding.related] });
}

/** Whether the call failed although it had its main data, or although the illness didn't touch that. */
function isLost(tool: string, illness: Illness, usual: Call, ill: Call): boolean {
  const isOfAllRequests = illness.kind === 'deadline' || illness.kind === 'is slow';
  return [/\/cluster\/resources/, ...(MAIN_DATA[tool] ?? [])].every((pattern) => {
    const isMain = ({ url }: Request): boolean => pattern.test(url);
    const isTouched = usual.answered.some((request) => isMain(request) && (isOfAllRequests || hits(illness, request)));
    const needed = ASKS_EACH_NODE.includes(tool) ? usual.answered.filter(isMain).length : 1;
    return !isTouched || ill.answered.filter(isMain).length >= needed;
  });
}

function raisedFindings(illness: Illness, usualCells, cells): readonly string[] {
  return [...cells].flatMap(([name, value]) => {
    if (value?.rank === undefined) return [];
    const before = usualCells.get(name);
    const isRaised = value.rank > (before?.rank ?? 0);
    const isExplained = value.isInDoubt || [value.id, ...value.causes].some((id) => isAboutFailure(id, illness));
    const wasFolded = before === undefined && [...usualCells.values()].some((other) => String(other?.related).includes(value.on));
    return isRaised && !isExplained && !wasFolded ? `${name} becomes ${RANKS[value.rank]}` : [];
  });
}

function falseVerdicts(illness: Illness, usualAnswer, answer): readonly string[] {
  return pairRows(usualAnswer, answer).flatMap(({ name, usual = {}, row }) =>
    Object.entries(row).flatMap(([column, value]) => {
      if (!VERDICT.test(column) || usual[column] === undefined || CANT_TELL.test(value)) return [];
      if (NEEDS_EVIDENCE.test(column) && value === false) return [];
      if (STILL_TRUE[value]?.(usual)) return [];
      if (OF_FAILED_DATASTORE.includes(value) && isAboutFailure(CHECK.datastoreUnusable, illness)) return [];
      const [was, is] = [usual[column], value].map((verdict) => String(verdict).split(/[,:;]/)[0]);
      return was === is ? [] : `${name}.${column} changes from ${was} to ${is}`;
    }),
  );
}

/** Lists the cells that have changed or gone. Figures move with the time, and a finding's evidence can do without a detail. */
function changedCells(usual, ill): readonly string[] {
  const wordsOf = (value) => JSON.stringify(value?.rank ?? value)?.replace(/\d[\d.]*/g, '');
  return [...usual.keys()].filter(
    (name) => !name.endsWith('.current_state') && wordsOf(usual.get(name)) !== wordsOf(ill.get(name)),
  );
}

/** Returns what is wrong with the answer. */
export function judgeAnswer(tool: string, illness: Illness, usual: Call, ill: Call): readonly string[] {
  const { isError, errorKind, text, structured: answer, viewData } = ill.result;
  if (errorKind === 'internal' || errorKind === 'cancelled' || text.includes('Internal error')) return [`crashes: ${text}`];
  if (isError) return isLost(tool, illness, usual, ill) ? [`loses its answer: ${text.split('\n')[0]}`] : [];

  const usualAnswer = usual.result.structured;
  const [usualCells, cells] = [usualAnswer, answer].map(cellsOf);
  const firstLine = viewData.headline ?? viewData.summary;
  const hasGaps = answer.unexpected_gaps.length > 0;
  const wrong = [
    answer.verdict?.all_clear && hasGaps && 'gives an all-clear despite a gap',
    !hasGaps && NAMES_GAP.test(firstLine) && `has no unexpected gap, but says: ${firstLine}`,
    hasGaps &&
      !haveSameGaps(usualAnswer, answer, ['unexpected_gaps', 'problems', 'hidden']) &&
      illness.kind !== 'is refused' &&
      !NAMES_GAP.test(firstLine) &&
      !NAMES_OUTAGE.test(firstLine) &&
      `has a gap, but says: ${firstLine}`,
  ].filter(Boolean);
  // A refusal is a fact for the tool that reports those.
  if (illness.kind === 'is refused' && tool === 'check_token_access') return wrong;

  // A release may close a list on purpose. A note then says how it was done without.
  const hasNewNote = illness.kind === 'is refused' && answer.notes?.length > (usualAnswer.notes?.length ?? 0);
  const hasNewGap = hasNewNote || !haveSameGaps(usualAnswer, answer) || [...cells.values()].some((cell) => cell?.isInDoubt);
  const unexplained = [
    ...falseClaims(illness, usualAnswer, answer, hasNewGap),
    ...falseRows(illness, usualAnswer, answer, { hasNewGap, seconds: ill.seconds }),
  ];
  const verdicts = falseVerdicts(illness, usualAnswer, answer);
  // What is off is a fact too, which may make any verdict worse.
  if (illness.kind === 'is off') return [...wrong, ...unexplained, ...verdicts.filter((fault) => TO_FAVOURABLE.test(fault))];

  const silentChanges = hasNewGap ? [] : changedCells(usualCells, cells).slice(0, 1);
  return [
    ...wrong,
    ...unexplained,
    ...silentChanges.map((name) => `${name} changes in silence`),
    ...raisedFindings(illness, usualCells, cells),
    ...verdicts,
  ];
}
