/** People keep passwords in the notes of guests, nodes and the datacenter, so answers show those only if the owner allows it. */

import type { Call } from '../../pve/api/call.ts';
import { scrubFreeText } from '../../redact/text/scrub-text.ts';

const WITHHELD_NOTE = 'Notes are not shown, because they often hold passwords. The owner can allow it with PROXMOX_NOTES=true.';

/** Returns the `Note:` for an answer that would show notes, unless the owner has allowed them. */
export function withheldNotice({ session }: Call, wouldShowNotes: boolean): readonly string[] {
  return wouldShowNotes && !session.showsNotes ? [WITHHELD_NOTE] : [];
}

/** Returns the section for notes, or undefined if they are withheld. That there are none (`''`) is no secret. */
export function notesSection({ session }: Call, notes: string | undefined): string | undefined {
  if (!notes) return notes;
  return session.showsNotes ? scrubFreeText(notes).text : undefined;
}
