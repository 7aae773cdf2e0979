import { z } from 'zod';
import { bytes, extra, list, percent, prose, type SortKey, table, text } from '../../answer/spec.ts';
import { counted, inSentence, shareOf } from '../../answer/units.ts';
import { mergeGaps, withGaps } from '../../api/reading.ts';
import { examineStorages } from '../../health/subject/examine-storages.ts';
import type { Examined } from '../../health/subject/examine-subject.ts';
import { isAbout, isBackground } from '../../health/subject/subject.ts';
import type { Dependency } from '../../models/needs/dependencies.ts';
import { isAbout as isLineAbout, pickedText, readLinesAbout } from '../../models/related-lines/read-lines-about.ts';
import { readFreeSpace } from '../../models/storage/read-free-space.ts';
import { STOPPED_STATES, stateAndRoom } from '../../models/storage/write-stop.ts';
import type { Call } from '../../pve/api/call.ts';
import { readInventory, staleInventoryGaps } from '../../pve/inventory/read-inventory.ts';
import { requireNode } from '../../pve/inventory/resolve.ts';
import { byFileSystem, isOnRoot } from '../../pve/storage/file-systems.ts';
import { readVerifiedState, withLiveState } from '../../pve/storage/read-space.ts';
import {
  mergeStorages,
  notableOptions,
  readStorageDefinitions,
  type Storage,
  storageLabel,
  storagesOf,
} from '../../pve/storage/read-storage.ts';
import { CONTENT_KINDS } from '../../pve/storage/read-storage-content.ts';
import { nonEmpty } from '../../util/collections/non-empty.ts';
import { suggestCall, type Words } from '../../util/words/phrase.ts';
import { defineTool } from '../common/define-tool.ts';
import { optionalSteps } from '../common/details-call.ts';
import { node } from '../common/params.ts';
import {
  dependencyColumns,
  findingSections,
  findingsTable,
  infoNotes,
  isNotable,
  stepToAdvice,
  stepToDetails,
  worstFinding,
} from '../common/show-findings.ts';
import { countByName, isStorageOutage, storageHeadline } from './storage-headline.ts';
import { copiesNotes } from './storage-on-ceph.ts';

const WRITE_FAILURE_STATES = [STOPPED_STATES.all, STOPPED_STATES.some] as const;
const STATES = ['available', 'inactive', 'disabled', 'unknown'] as const;
/** From here on, it matters that a storage shares the root file system. */
const HALF_FULL = 0.5;
/** The errors of Ceph's clients name no storage. */
const CEPH_CLIENT_ERRORS = ['rados_connect', 'rbd error'];

export const listStorage = defineTool({
  name: 'list_storage',
  title: 'Storage usage',
  toolset: 'storage',
  description:
    'How much free space is left on each storage (local, local-lvm, NFS, PBS), and which datastore is almost full, offline or not mounted?',
  searchHint:
    'disk space free full usage datastore datastores storages nfs smb cifs ceph lvm local-lvm zfs local offline inactive mounted capacity',
  params: {
    node: node.optional(),
    // `none` is what an iSCSI storage holds if only LVM uses it: accepted, but too rare to list.
    content: z
      .enum([...CONTENT_KINDS, 'none'])
      .meta({ enum: [...CONTENT_KINDS] })
      .optional(),
    state: z
      .enum([...STATES, ...WRITE_FAILURE_STATES])
      .meta({ enum: [...STATES] })
      .optional(),
  },
  paged: true,
  output: {
    storages: table({
      storage: text(),
      type: text(),
      nodes: list('its nodes; "shared" means all'),
      state: text("inactive: enabled, but its node can't reach it; unwritable, impaired: all or some writes fail"),
      used: percent(),
      free: bytes('some of the unused space may be reserved'),
      total: bytes(),
      content: list(),
      options: list('settings for mounting and writing'),
      retention: extra(text('backup retention')),
      unreachable_from: list("online nodes that can't reach it"),
      location: text('server, path or pool'),
    }),
    findings: findingsTable,
    depends_on: table(dependencyColumns, 'what the storages with a finding lie on'),
    journal: prose('lines of the last day about the storages that are away'),
  },
  async run(args, call, page) {
    const [inventory, definitions] = await Promise.all([readInventory(call), readStorageDefinitions(call)]);
    const { node } = args;
    if (node !== undefined) requireNode(inventory, node);
    const all = mergeStorages(inventory, definitions.data);
    const here = node === undefined ? all : storagesOf(node, all);
    const reported = here.filter((s) => args.content === undefined || s.content.includes(args.content));
    // In a search for storages that are out of order, free space doesn't count, and local storages would cost a request per node.
    const wanted = args.state === 'unwritable' || args.state === 'impaired' ? 'available' : args.state;
    const wantsSpace = wanted === undefined || wanted === 'available';
    const defined = wantsSpace ? definitions.data.filter(({ storage }) => reported.some((s) => s.storage === storage)) : [];
    const shared = reported.filter((s) => s.shared);
    const measured = wantsSpace ? await readFreeSpace(call, reported, inventory) : undefined;
    const live = measured ?? (await readVerifiedState(call, shared, inventory));
    const { silent, isConfirmed } = live.data;
    const matching = reported.map((s) => withLiveState(s, silent));
    const candidates = matching.filter((s) => wanted === undefined || hasState(s, wanted));
    const listed = { ...live.data, storages: candidates, node };
    const { data: examined, ...unexamined } = await examineStorages(call, inventory, listed, 'causes');
    const stateOf = (storage: Storage): string => stateAndRoom(storage, examined.stops, live.data.free.get(storage)).state;
    const found = candidates.filter((s) => wanted !== 'available' || stateOf(s) === args.state);
    const free = new Map(found.map((s) => [s, stateAndRoom(s, examined.stops, live.data.free.get(s)).free]));
    const unsure =
      args.state === undefined || args.state === 'disabled'
        ? []
        : matching.filter((s) => s.state === 'unknown' && !found.includes(s));
    const asked = new Set(node === undefined ? found.flatMap((s) => (s.shared ? [] : s.nodes)) : [node]);
    const everyNode = inventory.nodes.length;
    const sharing = byFileSystem(found).flatMap((group) => (group.length < 2 ? [] : group.map(storageLabel).join(', ')));
    const onRoot = found.filter((s) => isOnRoot(s, inventory.nodes) && (shareOf(s.used, s.total) ?? 0) >= HALF_FULL);
    const away = found.filter((s) => hasState(s, 'inactive'));
    const lost = examined.dependencies.filter(({ kind, name }) => kind === 'storage' && away.some((s) => s.storage === name));
    const journal = await readStorageLines(call, away, lost, examined);
    const gaps = mergeGaps(definitions, live, staleInventoryGaps(inventory, asked), unexamined, journal);
    const worst = worstFinding(examined);
    const shown = examinedSections(examined, lost);
    const rows = found.map((s) => ({
      ...s,
      type: s.plugin,
      state: stateOf(s),
      nodes: s.shared && s.nodes.length === everyNode ? ['shared'] : s.nodes,
      used: shareOf(s.used, s.total),
      free: free.get(s),
      location: s.namespace === undefined ? s.place : `${s.place ?? ''} namespace ${s.namespace}`.trim(),
      options: nonEmpty(definitions.data.find(({ storage }) => storage === s.storage)?.options ?? []),
      unreachable_from: nonEmpty(s.unreachableFrom),
    }));
    const briefRows = rows.map((row) => ({
      ...row,
      options: nonEmpty(notableOptions(row.options)),
    }));
    return {
      ...storageHeadline({
        found,
        all,
        stateOf,
        free,
        examined,
        isConfirmed,
        definitions,
        state: args.state,
        error: journal.data.error,
      }),
      sections: { storages: { rows, key: sortKey }, ...shown.sections, journal: journal.data.text },
      inText: { ...(page.fields === undefined && { storages: { rows: briefRows, key: sortKey } }), ...shown.inText },
      gaps,
      next: [
        ...stepToDetails(worst, 'list_storage'),
        // The outage of an unused storage has no row, but its finding says what is missing.
        ...stepToAdvice(examined.findings.find((one) => isStorageOutage(one) && !isNotable(one))),
        ...outageStep(lost),
        ...stepToAdvice(worst),
        ...optionalSteps(examined.findings),
      ],
      notes: [
        ...copiesNotes(measured?.data.map, defined),
        ...infoNotes(examined),
        ...(sharing.length === 0
          ? []
          : [`These storages share a file system, so their free space is counted once: ${sharing.join('; ')}.`]),
        ...(onRoot.length === 0
          ? []
          : [`Filling up ${inSentence(onRoot.map(storageLabel), 'or')} would also fill the node's root file system.`]),
        ...(unsure.length === 0
          ? []
          : [
              `The state of ${counted(countByName(unsure), 'more storage')} is currently unknown; use state=unknown to list them.`,
            ]),
      ],
    };
  },
});

/** A shared storage can be available on some nodes, and inactive on others. */
function hasState(storage: Storage, state: Storage['state']): boolean {
  return storage.state === state || (state === 'inactive' && storage.unreachableFrom.length > 0);
}

/** Sort order of storage states. Within a state, the fullest storage comes first. */
const STATE_ORDER: readonly string[] = ['inactive', ...WRITE_FAILURE_STATES, 'available', 'unknown', 'disabled'];

interface Sortable {
  readonly state?: string | null | undefined;
  readonly used?: number | null | undefined;
  readonly storage?: string | null | undefined;
  readonly nodes?: readonly string[] | null | undefined;
}

function sortKey(row: Sortable): SortKey {
  return [STATE_ORDER.indexOf(row.state ?? ''), -(row.used ?? 0), row.storage ?? '', (row.nodes ?? []).join()];
}

/** The table has a storage's figures. One that is away gets a row that says where it is, and how it is mounted. */
function examinedSections(examined: Examined, lost: readonly Dependency[]) {
  const dependencies = examined.dependencies.flatMap((one) => {
    if (one.kind === 'storage') return lost.includes(one) ? [{ ...one, figures: undefined }] : [];
    return one.kind === 'interface' && lost.length === 0 ? [] : [one];
  });
  return findingSections({ ...examined, dependencies });
}

/** A task that has failed on a storage often says why it is away. */
function outageStep([first]: readonly Dependency[]): readonly Words[] {
  return first === undefined
    ? []
    : [suggestCall('get_incident_timeline', `node=${first.node} since=24h shows what else failed there.`)];
}

/** What the nodes have logged about the storages that they can't reach, and about the pools, disks and links under those. */
async function readStorageLines(
  call: Call,
  away: readonly Storage[],
  lost: readonly Dependency[],
  { dependencies, findings, subject }: Examined,
) {
  const near = findings.filter((found) => !isBackground(found, subject));
  const below = dependencies.filter(
    (one) => one.kind !== 'storage' && (one.isMissing === true || near.some((found) => isAbout(found, one))),
  );
  const servers = away.flatMap(({ shared, place }) => (shared ? (place?.split(':')[0] ?? []) : []));
  const isOnCeph = away.some(({ plugin }) => plugin === 'rbd' || plugin === 'cephfs');
  const own = { names: [...lost.map(({ name }) => name), ...servers, ...(isOnCeph ? CEPH_CLIENT_ERRORS : [])] };
  const nodes = lost.flatMap(({ node }) => node ?? []);
  const hardware = away.every(({ shared }) => shared) ? 'network' : 'disk';
  const lines = await readLinesAbout(call, nodes, own, { names: below.map(({ name }) => name), hardware });
  const [error] = lines.data.filter(({ group }) => isLineAbout(group, own)).sort((a, b) => b.group.last - a.group.last);
  return withGaps({ text: pickedText(lines.data, call.now()), error }, lines);
}
