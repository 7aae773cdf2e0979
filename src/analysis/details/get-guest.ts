import { z } from 'zod';
import { mergeGaps, NOT_ASKED } from '../../api/reading.ts';
import { resolveGuest } from '../../pve/inventory/resolve.ts';
import { defineTool } from '../../pve/tool/define-tool.ts';
import { guest } from '../../pve/tool/params.ts';
import { migrationNotes, readMigration } from '../placement/migration-answer.ts';
import { guestHeadline, lastChangeText, placeOfLastChange } from './guest-headline.ts';
import { guestNext } from './guest-next.ts';
import { guestNotes, LEFT_OUT_OF_SEVERAL } from './guest-notes.ts';
import { guestOutput } from './guest-output.ts';
import { briefSections, guestSections, More, WHOLE_LISTS } from './guest-sections.ts';
import { DOSSIER_SECTIONS, readDossier } from './read-guest-details.ts';
import { isAmiss, readGuestReview } from './read-guest-review.ts';

/** `migration` is not part of the default answer, because it queries other nodes. */
const SECTIONS = [...DOSSIER_SECTIONS, 'migration'] as const;

export const getGuest = defineTool({
  name: 'get_guest',
  title: 'One guest in full',
  toolset: 'guests',
  description:
    "Full details of a VM or container: why it stopped, won't start or is slow; disks and how full they are, IP addresses, snapshots, last backup, replication, tasks. sections=migration shows where it can migrate to.",
  searchHint:
    'vm vms details everything about dossier lxc container machine server migrate start agent backups snapshots disks full info',
  params: { ...guest, sections: z.array(z.enum(SECTIONS)).min(1).optional() },
  severalGuests: true,
  output: guestOutput,
  async run(args, call, { isMultiGuest }) {
    const { guest: target, inventory, notes } = await resolveGuest(call, args);
    const { sections } = args;
    const parts = sections?.filter((section) => section !== 'migration');
    const [dossier, moving] = await Promise.all([
      readDossier(call, target, inventory, parts, isMultiGuest),
      sections?.includes('migration') === true ? readMigration(call, target, inventory) : NOT_ASKED,
    ]);
    const isBrief = isMultiGuest && sections === undefined;
    const reviewed = await readGuestReview(call, { guest: target, inventory, dossier: dossier.data, sections, isBrief });
    const { data: review } = reviewed;
    const { data: migration } = moving;
    const headline = guestHeadline(review, { migration, nowMs: call.now(), thresholds: call.session.health.thresholds });
    const gaps = mergeGaps(dossier, moving, reviewed);
    const more = new More(target.vmid);
    if (isBrief) {
      const brief = briefSections(review, more);
      return { headline, sections: brief, gaps, notes: [...notes, LEFT_OUT_OF_SEVERAL, ...more.notes()] };
    }
    const shown = guestSections(call, review, migration, more);
    // For a sound guest, a note takes fewer lines than the table of its history.
    const observed = isAmiss(review) ? [] : (shown.history ?? []).map(({ what }) => what);
    const change = placeOfLastChange(review) === 'note' ? lastChangeText(review) : undefined;
    const asides = change === undefined ? observed : [change, ...observed];
    return {
      headline,
      subject: { kind: 'guest', id: String(target.vmid), name: target.name, node: target.node, status: target.status },
      sections: shown,
      inText: { last_change: undefined, ...(observed.length > 0 && { history: undefined }) },
      inExport: guestSections(call, review, migration, WHOLE_LISTS),
      gaps,
      notes: [
        ...notes,
        ...(asides.length === 0 ? [] : [`In its history: ${asides.join('; ')}.`]),
        ...(migration === undefined ? [] : migrationNotes(migration)),
        ...guestNotes(review, call.now()),
        ...more.notes(),
      ],
      next: guestNext(review),
    };
  },
});
