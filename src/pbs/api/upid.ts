import { NAME_CHARACTER } from '../../util/words/user-id.ts';

/** The parts of a task id. */
export type Upid = Readonly<NonNullable<ReturnType<typeof parseUpid>>>;

/**
 * Matches a task id: `UPID:node:pid:ticks:counter:start:type:id:user:`. Unlike in Proxmox VE, there are four hexadecimal
 * fields, and `id` is escaped like a systemd unit name: `main\x3avm-100` is `main:vm/100`.
 */
export const UPID = new RegExp(
  String.raw`^UPID:([A-Za-z0-9-]{1,63}):[0-9A-Fa-f]{8}:[0-9A-Fa-f]{8,9}:[0-9A-Fa-f]{8,16}:([0-9A-Fa-f]{8}):([\w.-]{1,64}):((?:[\w.-]|\\x[0-9a-f]{2}){0,600}):(${NAME_CHARACTER}{1,160}):$`,
  'u',
);

export function parseUpid(upid: string | undefined) {
  const [, node, start = '', type = '', escaped = '', user = ''] = UPID.exec(upid ?? '') ?? [];
  if (node === undefined) return undefined;
  const id = escaped.replaceAll('-', '/').replace(/\\x(..)/g, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
  return {
    node,
    /** In seconds since the epoch. */
    start: Number.parseInt(start, 16),
    type,
    /** What the task worked on, such as `main:vm/100`. Empty for tasks about the host. */
    id,
    user,
  };
}
