import type { Call } from '../../api/call.ts';
import { ApiError } from '../../api/errors.ts';
import { boolOf, byText, isRaw, listOf, numberOf, textOf, timeOf, vmidOf } from '../../api/lenient.ts';
import { attempt, type Gaps, type Hidden, NO_GAPS, type Reading } from '../../api/reading.ts';
import { cleanText } from '../../redact/plain-text.ts';
import { scrubFreeText } from '../../redact/scrub-text.ts';
import type { Guest, GuestType } from '../inventory/read-inventory.ts';
import { askStorage, readContent } from './ask-storage.ts';

export interface Backup {
  readonly volid: string;
  readonly storage: string;
  /** The guest named in the volid. It may be deleted, or belong to another cluster that uses the same PBS datastore. */
  readonly vmid: number | undefined;
  readonly type: GuestType | undefined;
  /** Seconds since the epoch. */
  readonly time: number | undefined;
  /** Bytes; only with the backup privileges. */
  readonly size: number | undefined;
  readonly format: string | undefined;
  readonly protected: boolean | undefined;
  readonly encrypted: boolean | undefined;
  /** `ok`, `failed` or `none`, on PBS; undefined if it can't be seen. */
  readonly verification: string | undefined;
  /** First line of the notes. */
  readonly notes: string | undefined;
  /** `content`: everything is known; `dry-run`: only its existence, age and protection. */
  readonly source: 'content' | 'dry-run';
}

export interface BackupQuery {
  readonly node: string;
  readonly storage: string;
  /** Type of the storage: on `pbs` the dry run works only guest by guest. */
  readonly plugin: string | undefined;
  readonly vmid?: number | undefined;
  readonly type?: GuestType | undefined;
}

/**
 * The backups on one storage, and whether the list is complete. The content list silently leaves out what the token can't see: a
 * PVEAuditor gets no backup at all, and without Datastore.Allocate nobody sees renamed ones. The prune dry run needs only
 * Datastore.Audit and lists every backup, so each source fills the other's gaps. What neither shows is reported as hidden.
 *
 * Source: GET /nodes/{node}/storage/{storage}/content and .../prunebackups?prune-backups=keep-all=1 (a dry run: the GET never
 * deletes).
 */
export async function readStorageBackups(call: Call, query: BackupQuery): Promise<Reading<readonly Backup[]>> {
  const { node, storage, vmid } = query;
  const where = { node, storage };
  const rights = await backupRights(call, query);
  const listed = rights.some
    ? await attempt(where, async () =>
        parseContentBackups((await readContent(call, where, { content: 'backup', vmid })).data, storage),
      )
    : undefined;
  const fromContent = listed?.data ?? [];
  if (rights.listedAll) return { ...(listed ?? NO_GAPS), data: newestFirst(fromContent) };
  // A storage that doesn't answer won't answer the dry run either.
  if (listed !== undefined && listed.data === undefined) return { ...listed, data: [] };

  const narrowed = vmid !== undefined && query.type !== undefined;
  if (query.plugin === 'pbs' && !narrowed) {
    // On PBS every backup names its guest, so nothing is hidden from a token with the backup privileges.
    if (rights.missing.length === 0) return { ...(listed ?? NO_GAPS), data: newestFirst(fromContent) };
    // Without a vmid, the dry run would make the node run the PBS client once per backup group.
    return { data: newestFirst(fromContent), problems: [], coverage: 'partial', hidden: rights.missing };
  }
  const dryRun = await attempt(where, () => readDryRun(call, where, { vmid, type: vmid === undefined ? undefined : query.type }));
  if (dryRun.data === undefined) return { ...dryRun, data: newestFirst(fromContent) };
  return { data: newestFirst(mergeByVolid(fromContent, dryRun.data)), ...NO_GAPS };
}

/** The backups listed by a prune dry run, for all guests or for one. This GET never deletes, and needs only Datastore.Audit. */
async function readDryRun(
  call: Call,
  where: { readonly node: string; readonly storage: string },
  guest: { readonly vmid: number | undefined; readonly type: GuestType | undefined },
): Promise<readonly Backup[]> {
  const query = { 'prune-backups': 'keep-all=1', ...guest };
  try {
    const { data } = await askStorage(call, where, (at) => call.get('/nodes/{node}/storage/{storage}/prunebackups', at, query));
    return parseDryRun(data, where.storage);
  } catch (thrown) {
    if (!(thrown instanceof ApiError && /^error pruning backups/i.test(thrown.message))) throw thrown;
    // The API says that pruning failed. That would alarm an administrator, although this was only a dry run.
    throw new ApiError(thrown.kind, "The node couldn't list the backups; its system log says why.", {
      status: thrown.status,
      cause: thrown,
    });
  }
}

/** A guest's backups from the dry run: number, age and protection, in one request. */
export async function readDryRunOf(
  call: Call,
  { vmid, type }: Pick<Guest, 'vmid' | 'type'>,
  where: { readonly node: string; readonly storage: string },
): Promise<readonly Backup[]> {
  return filterByGuest(await readDryRun(call, where, { vmid, type }), { vmid, type });
}

/** Removes the backups of other guests, in case a release ignores the filter. */
export function filterByGuest(backups: readonly Backup[], guest: Pick<Guest, 'vmid' | 'type'>): readonly Backup[] {
  return backups.filter(
    (b) => (b.vmid === undefined || b.vmid === guest.vmid) && (b.type === undefined || b.type === guest.type),
  );
}

/** The privileges that would show what the dry run leaves out. The backups themselves are listed without these privileges. */
export async function hiddenDetails(call: Call, backups: readonly Backup[]): Promise<Gaps> {
  // Reading the backups may use up the time. If privileges can't be read afterwards, that is a gap, not an error.
  const { data, ...failure } = await attempt({}, () => missingForDetails(call, backups));
  return data ?? failure;
}

async function missingForDetails(call: Call, backups: readonly Backup[]): Promise<Gaps> {
  const storages = new Set(backups.filter(({ source }) => source === 'dry-run').map(({ storage }) => storage));
  if (storages.size === 0) return NO_GAPS;
  const what = 'backup size, verification, encryption and notes';
  const hidden: Hidden[] = [];
  for (const storage of [...storages].sort()) {
    const path = `/storage/${storage}`;
    if (!(await call.rights.atVisible(path)).has('Datastore.AllocateSpace'))
      hidden.push({ what, privilege: 'Datastore.AllocateSpace', path });
  }
  const guests = await call.rights.over({ privilege: 'VM.Backup', under: '/vms', what });
  return { ...NO_GAPS, hidden: [...hidden, ...guests.hidden] };
}

interface BackupRights {
  /** The content list has every backup, even renamed ones. */
  readonly listedAll: boolean;
  /** The content list shows at least some of the backups. */
  readonly some: boolean;
  readonly missing: readonly Hidden[];
}

async function backupRights(call: Call, { storage, vmid, type }: BackupQuery): Promise<BackupRights> {
  const path = `/storage/${storage}`;
  const [held, guests] = await Promise.all([call.rights.atVisible(path), backupOfGuests(call, vmid, type)]);
  if (held.has('Datastore.Allocate')) return { listedAll: true, some: true, missing: [] };
  const space = held.has('Datastore.AllocateSpace');
  const missing: Hidden[] = [];
  const what = vmid === undefined ? `backups on ${storage}` : `backups of guest ${vmid} on ${storage}`;
  if (!space) missing.push({ what, privilege: 'Datastore.AllocateSpace', path });
  if (guests.coverage !== 'complete')
    missing.push({ what, privilege: 'VM.Backup', path: vmid === undefined ? '/vms' : `/vms/${vmid}` });
  // A renamed backup has no vmid in its name, so guest privileges can't make it visible.
  if (vmid === undefined) return { listedAll: false, some: space, missing };
  return { listedAll: missing.length === 0, some: missing.length === 0, missing };
}

async function backupOfGuests(call: Call, vmid: number | undefined, type: GuestType | undefined): Promise<Gaps> {
  if (vmid === undefined) return call.rights.over({ privilege: 'VM.Backup', under: '/vms', what: 'backups' });
  const path = `/vms/${vmid}`;
  // A known type means that the token sees the guest, so `atSeen` is enough.
  const held = await (type === undefined ? call.rights.at(path) : call.rights.atVisible(path));
  return held.has('VM.Backup') ? NO_GAPS : { ...NO_GAPS, coverage: 'partial' };
}

/** Rows of the content list that are backups. */
export function parseContentBackups(data: unknown, storage: string): readonly Backup[] {
  return listOf(data, `backups on ${storage}`).flatMap((row) => {
    const volid = textOf(row['volid']);
    const content = textOf(row['content']);
    if (volid === undefined || (content !== undefined && content !== 'backup')) return [];
    const verification = isRaw(row['verification']) ? textOf(row['verification']['state']) : undefined;
    const notes = textOf(row['notes'])?.split('\n')[0];
    const pbs = textOf(row['format'])?.startsWith('pbs-') ?? false;
    return [
      {
        volid: cleanText(volid),
        storage,
        vmid: vmidOf(row['vmid']) ?? fromVolid(volid).vmid,
        type: typeOf(row['subtype']) ?? fromVolid(volid).type,
        time: timeOf(row['ctime']),
        size: numberOf(row['size']) ?? numberOf(row['approximate-size']),
        format: textOf(row['format']),
        protected: boolOf(row['protected']) ?? false,
        encrypted: row['encrypted'] === undefined ? (pbs ? false : undefined) : boolOf(row['encrypted']) !== false,
        verification: verification ?? (pbs ? 'none' : undefined),
        notes: notes === undefined ? undefined : scrubFreeText(cleanText(notes)).text,
        source: 'content' as const,
      },
    ];
  });
}

/** Rows of the prune dry run: every backup on the storage, without details. */
export function parseDryRun(data: unknown, storage: string): readonly Backup[] {
  return listOf(data, `backups on ${storage}`).flatMap((row) => {
    const volid = textOf(row['volid']);
    if (volid === undefined) return [];
    return [
      {
        volid: cleanText(volid),
        storage,
        vmid: vmidOf(row['vmid']) ?? fromVolid(volid).vmid,
        type: typeOf(row['type']) ?? fromVolid(volid).type,
        time: timeOf(row['ctime']),
        size: undefined,
        format: undefined,
        protected: textOf(row['mark']) === 'protected',
        encrypted: undefined,
        verification: undefined,
        notes: undefined,
        source: 'dry-run' as const,
      },
    ];
  });
}

function typeOf(value: unknown): GuestType | undefined {
  const text = textOf(value);
  if (text === 'qemu' || text === 'vm') return 'qemu';
  return text === 'lxc' || text === 'ct' ? 'lxc' : undefined;
}

function fromVolid(volid: string): { vmid: number | undefined; type: GuestType | undefined } {
  const match = /vzdump-(qemu|lxc)-(\d+)-/.exec(volid) ?? /backup\/(vm|ct)\/(\d+)\//.exec(volid);
  return { vmid: vmidOf(match?.[2]), type: typeOf(match?.[1]) };
}

function mergeByVolid(full: readonly Backup[], bare: readonly Backup[]): readonly Backup[] {
  const byVolid = new Map(bare.map((b) => [b.volid, b]));
  for (const b of full) byVolid.set(b.volid, b);
  return [...byVolid.values()];
}

/** Newest first; equal times are sorted by volid. */
export function newestFirst(backups: readonly Backup[]): readonly Backup[] {
  return [...backups].sort((a, b) => (b.time ?? 0) - (a.time ?? 0) || byText(a.volid, b.volid));
}
