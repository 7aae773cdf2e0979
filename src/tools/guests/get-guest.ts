import { z } from 'zod';
import { deniedAsHidden, mergeGaps, NO_GAPS, NOT_ASKED, withGaps } from '../../api/reading.ts';
import { readServerSideSteps } from '../../models/backups/servers/server-side.ts';
import { assumingFullView } from '../../pve/api/full-view.ts';
import { statusOf } from '../../pve/inventory/guest-state.ts';
import { offlineGaps } from '../../pve/inventory/read-inventory.ts';
import { resolveGuest } from '../../pve/inventory/resolve.ts';
import { defineTool } from '../common/define-tool.ts';
import { guest } from '../common/params.ts';
import { conditionOf, guestHeadline } from './guest-headline.ts';
import { guestNext } from './guest-next.ts';
import { guestNotes, LEFT_OUT_OF_SEVERAL } from './guest-notes.ts';
import { guestOutput } from './guest-output.ts';
import { briefSections, guestSections, More, WHOLE_LISTS } from './guest-sections.ts';
import { shortenedForText } from './guest-text-sections.ts';
import { migrationNotes, readMigration } from './migration-answer.ts';
import { GUEST_SECTIONS, readGuestDetails, readLiveGuest } from './read-guest-details.ts';
import { readGuestReview } from './read-guest-review.ts';

/** `migration` is not part of the default answer, because it queries other nodes. */
const SECTIONS = [...GUEST_SECTIONS, 'migration'] as const;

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
    const { sections } = args;
    const resolved = await resolveGuest(call, args);
    const live = await readLiveGuest(call, resolved.guest, resolved.inventory);
    const { guest: target, inventory } = live.data;
    const isBrief = isMultiGuest && sections === undefined;
    const [details, moving] = await Promise.all([
      readGuestDetails(sections === undefined ? assumingFullView(call) : call, { ...live.data, sections, isBrief }),
      sections?.includes('migration') === true ? readMigration(call, target, inventory) : NOT_ASKED,
    ]);
    const question = { guest: target, inventory, details: details.data, sections, isBrief };
    const reviewed = await readGuestReview(call, withGaps(question, live, details));
    const { data: review } = reviewed;
    const { data: migration } = moving;
    const gaps = mergeGaps(reviewed, moving);
    const { said, hasProblem, ...lines } = guestHeadline(review, migration, gaps);
    const { notes } = resolved;
    const more = new More(target.vmid);
    if (isBrief) {
      const brief = briefSections(review, more);
      const shortVerdict = hasProblem ? `${statusOf(target)} with a problem` : statusOf(target);
      return { ...lines, shortVerdict, sections: brief, gaps, notes: [...notes, LEFT_OUT_OF_SEVERAL, ...more.notes()] };
    }
    const shown = guestSections(call, review, migration, more);
    const missedBy = review.logged.flatMap(({ task, error }) => (error === undefined ? [task] : []));
    const hidden = deniedAsHidden(mergeGaps(details, moving)).hidden.filter(
      ({ privilege, path }) => privilege === 'VM.Config.Options' && path === `/vms/${target.vmid}`,
    );
    const ofSettings = { ...NO_GAPS, hidden };
    return {
      ...lines,
      headline: hidden.length === 0 ? lines.headline : `${lines.headline} This token can't read its settings.`,
      subject: {
        kind: 'guest',
        id: String(target.vmid),
        name: target.name,
        node: target.node,
        status: target.status,
        condition: conditionOf(review),
      },
      sections: shown,
      inText: shortenedForText(shown, review, said),
      inExport: guestSections(call, review, migration, WHOLE_LISTS),
      gaps,
      essentialGaps: ofSettings,
      gapsInHeadline: mergeGaps(ofSettings, offlineGaps(inventory, new Set([target.node]))),
      notes: [
        ...notes,
        ...(migration === undefined ? [] : migrationNotes(migration)),
        ...guestNotes(review, said, call.session.health.thresholds),
        ...more.notes(),
      ],
      next: [...(await readServerSideSteps(call, [...review.failed, ...missedBy])), ...guestNext(review)],
    };
  },
});
