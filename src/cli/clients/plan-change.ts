import { isUtf8 } from 'node:buffer';
import { cleanText } from '../../redact/plain-text.ts';
import { UnusableFile } from '../replace-file.ts';
import { backupAndWrite, readIfExists } from './backup-and-write.ts';
import type { ClientDefinition } from './clients.ts';
import type { ClientSnippet } from './entry.ts';
import { type Merged, mergeClientFile } from './merge.ts';
import { renderFile } from './render.ts';

/** The planned change to a client's file. */
export type ClientChange =
  | { readonly kind: 'none' }
  | { readonly kind: 'refused'; readonly why: string }
  | {
      readonly kind: 'change';
      readonly what: 'new file' | 'added' | 'replaced';
      /** This server's section of the new file. The rest isn't shown, because it may contain other servers' secrets. */
      readonly lines: readonly string[];
      /** Says which variables a replaced entry loses. */
      readonly warning: string | undefined;
      /** Writes the change. If the file already existed, returns the path of its backup. */
      readonly write: () => Promise<string | undefined>;
    };

/** Plans the change to a client's file. Nothing is written until `write` is called. */
export async function planChange(client: ClientDefinition, snippet: ClientSnippet, file: string): Promise<ClientChange> {
  const merged = await readAndMerge(client, snippet, file);
  if (!merged.ok) return { kind: 'refused', why: merged.why };
  if (merged.change === 'none') return { kind: 'none' };
  const removedNames = merged.removedVariables?.join(', ');
  return {
    kind: 'change',
    what: merged.change,
    lines: renderFile(client, snippet).trimEnd().split('\n'),
    warning: removedNames
      ? `This removes ${cleanText(removedNames)} from the entry. The file's backup keeps the old entry.`
      : undefined,
    write: async () => {
      // Merge again, because a running client may have saved its own state in the file while the user was deciding.
      const latest = await readAndMerge(client, snippet, file);
      // Adding the entry is always safe. Replacing an entry or starting a new file is done only if the user was shown that
      // change.
      const isAsAgreed = latest.ok && [merged.change, 'added', 'none'].includes(latest.change);
      if (!isAsAgreed) throw new UnusableFile(file, 'was changed by another program in the meantime; nothing was written');
      return backupAndWrite(file, latest.text, { newMode: client.newMode });
    },
  };
}

async function readAndMerge(client: ClientDefinition, snippet: ClientSnippet, file: string): Promise<Merged> {
  let bytes: Buffer | undefined;
  try {
    bytes = await readIfExists(file);
  } catch (thrown) {
    if (thrown instanceof UnusableFile) return { ok: false, why: `it ${thrown.why}` };
    throw thrown;
  }
  if (bytes !== undefined && !isUtf8(bytes)) return { ok: false, why: 'it is in another encoding; save it as UTF-8' };
  return mergeClientFile(client, snippet, bytes?.toString());
}
