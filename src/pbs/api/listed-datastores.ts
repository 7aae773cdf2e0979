import { oncePerCall } from '../../api/call-cache.ts';
import { byText, listOf, type Raw, textOf } from '../../api/lenient.ts';
import { decodePercent } from '../../redact/encodings.ts';
import type { ServerCall } from './server-call.ts';

export interface ListedDatastore {
  readonly datastore: string;
  /** `read-only` and `offline` are maintenance; `unplugged` is a removable datastore that isn't mounted, which is normal. */
  readonly state: 'available' | 'read-only' | 'offline' | 'unplugged';
  /** The maintenance message. */
  readonly reason: string | undefined;
}

/** The datastores as configured. This doesn't touch their disks, so one whose disk is gone looks available. */
export const readListedDatastores = oncePerCall(async (call: ServerCall): Promise<readonly ListedDatastore[]> => {
  const rows = listOf((await call.get('/admin/datastore', {})).data, 'the datastores');
  return rows.flatMap(parseDatastore).sort((a, b) => byText(a.datastore, b.datastore));
});

export async function readDatastoreNames(call: ServerCall): Promise<readonly string[]> {
  return (await readListedDatastores(call)).map(({ datastore }) => datastore);
}

/** Whether the server would open a datastore in this state. */
export function isReadable({ state }: { readonly state: string }): boolean {
  return state === 'available' || state === 'read-only';
}

function parseDatastore(row: Raw): ListedDatastore[] {
  const datastore = textOf(row['store']);
  if (datastore === undefined) return [];
  const maintenance = parseMaintenance(textOf(row['maintenance']));
  const state = row['mount-status'] === 'notmounted' ? 'unplugged' : (maintenance?.state ?? 'available');
  return [{ datastore, state, reason: maintenance?.reason }];
}

/** Parses `read-only,message=Sealed%20for...`. Every other type, such as `delete` or `s3-refresh`, blocks reading too. */
function parseMaintenance(text: string | undefined): Pick<ListedDatastore, 'state' | 'reason'> | undefined {
  if (text === undefined) return undefined;
  const messagePattern = /(?:^|,)message=(?:"((?:[^"\\]|\\.)*)"|([^,]*))/;
  const [, quoted, plain] = messagePattern.exec(text) ?? [];
  const type = text.replace(messagePattern, '').replace(/type=|,/g, '');
  const reason = textOf(decodePercent(quoted ?? plain ?? ''));
  if (type === 'read-only' || type === 'offline') return { state: type, reason };
  return { state: 'offline', reason: reason ?? type };
}
