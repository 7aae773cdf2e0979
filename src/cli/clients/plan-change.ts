import { backupAndWrite, readIfExists, UnusableFile } from './backup-and-write.ts';
import type { ClientDefinition } from './clients.ts';
import type { ClientSnippet } from './entry.ts';
import { mergeClientFile } from './merge.ts';
import { renderFile } from './render.ts';

/** What adding a server to a client's file would do. */
export type ClientChange =
  | { readonly kind: 'none' }
  | { readonly kind: 'refused'; readonly why: string }
  | {
      readonly kind: 'change';
      /** `new file`, `added` or `replaced`. */
      readonly what: string;
      /** The part of the new file that concerns this server. Other parts aren't shown: they may hold secrets of other servers. */
      readonly lines: readonly string[];
      /** Writes the change; returns the path of the backup, if there was a file. */
      readonly write: () => Promise<string | undefined>;
    };

/** Shows what would change in a client's file. Writes nothing until `write` is called. */
export async function planChange(client: ClientDefinition, snippet: ClientSnippet, file: string): Promise<ClientChange> {
  let before: string | undefined;
  try {
    before = await readIfExists(file);
  } catch (thrown) {
    if (thrown instanceof UnusableFile) return { kind: 'refused', why: `it ${thrown.why}` };
    throw thrown;
  }
  const merged = mergeClientFile(client, snippet, before);
  if (!merged.ok) return { kind: 'refused', why: merged.why };
  if (merged.change === 'none') return { kind: 'none' };
  return {
    kind: 'change',
    what: merged.change,
    lines: renderFile(client, snippet).trimEnd().split('\n'),
    write: async () => {
      if ((await readIfExists(file)) !== before)
        throw new UnusableFile(file, 'was changed by another program in the meantime; nothing was written');
      return backupAndWrite(file, merged.text);
    },
  };
}
