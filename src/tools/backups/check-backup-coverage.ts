import { z } from 'zod';
import { bytes, int, prose, table, text, time } from '../../answer/spec.ts';
import { counted, formatDuration, inSentence } from '../../answer/units.ts';
import { ApiError } from '../../api/errors.ts';
import { mergeGaps, NO_GAPS, NOT_ASKED, truncationGaps, visiblePrefix } from '../../api/reading.ts';
import { type GuestCoverage, restsOnLogs } from '../../models/backups/coverage.ts';
import { betterCopyText } from '../../models/backups/coverage-issues.ts';
import { BY_LOGS_NOTE } from '../../models/backups/history/log-evidence.ts';
import { orphansOf } from '../../models/backups/orphans.ts';
import { readServerSideSteps } from '../../models/backups/servers/server-side.ts';
import { COVERAGE_STATES } from '../../models/backups/verdict.ts';
import type { Call } from '../../pve/api/call.ts';
import { readRunExcerpt } from '../../pve/backups/read-backup-log.ts';
import { withTemplatesKnown } from '../../pve/guests/config-scan.ts';
import { isInPool, requirePool } from '../../pve/inventory/pools.ts';
import { type Guest, guestCoverage, offlineGaps, readInventory } from '../../pve/inventory/read-inventory.ts';
import { requireNode } from '../../pve/inventory/resolve.ts';
import { unique } from '../../util/collections/unique.ts';
import { secondsIn } from '../../util/time/typed-times.ts';
import { suggestCall, type Words } from '../../util/words/phrase.ts';
import { defineTool } from '../common/define-tool.ts';
import { firstLines } from '../common/first-lines.ts';
import { node, vmid } from '../common/params.ts';
import { coverageNews, guestLines } from './coverage-headline.ts';
import { guestColumns, guestRow } from './coverage-row.ts';
import { type Filters, guestsWithoutJob } from './guests-without-job.ts';
import { type LabelledOrphan, labelled, orphanRow, orphansText } from './orphan-rows.ts';
import { type CoveragePage, readCoveragePage } from './read-coverage-page.ts';
import { answerIfRemoved } from './removed-guest.ts';
import { NO_SECOND_COPY_NOTE } from './safety-answer.ts';

export const checkBackupCoverage = defineTool({
  name: 'check_backup_coverage',
  title: 'Backup coverage',
  toolset: 'backups',
  description:
    'Is everything backed up? Shows which VMs are not backed up, or have only an old or incomplete backup, and why: no backup job, last backup failed or too old, disks left out. Worst first. Also finds backups of deleted guests.',
  searchHint: 'backups backed up last recent missing not without restore unprotected failed old pbs vzdump vm vms guests job',
  params: {
    state: z.enum(COVERAGE_STATES).optional(),
    node: node.optional(),
    pool: z.string().min(1).max(200).optional(),
    vmid: vmid.optional(),
    max_age: z.string().min(2).max(12).describe('Maximum backup age, such as 36h; default: from the job schedule').optional(),
  },
  paged: true,
  output: {
    guests: table(guestColumns),
    orphans: table(
      {
        vmid: int(),
        type: text(),
        storage: text(),
        backups: int(),
        newest: time(),
        size: bytes(),
        protected: int(),
        guest: text(),
        other_owner: text("its owner on the backup server, if that isn't this cluster"),
      },
      'backups without a guest',
    ),
    log_excerpt: prose("with vmid=, of the guest's last backup if that failed"),
  },
  ifGuestElsewhere: 'follow the guest',
  async run(args, call, page) {
    const maxAge = args.max_age === undefined ? undefined : parseMaxAge(args.max_age);
    const inventory = await readInventory(call);
    if (args.node !== undefined) requireNode(inventory, args.node);
    if (args.pool !== undefined) await requirePool(call, args.pool, inventory);
    const ofRemoved = args.vmid === undefined ? undefined : await answerIfRemoved(call, inventory, args.vmid);
    if (ofRemoved !== undefined) return ofRemoved;
    const matching = inventory.guests.filter((g) => matchesFilters(g, args));
    if (args.vmid !== undefined && matching.length === 0) return outsidePoolAnswer(args);
    const { data: chosen, ...unreported } = await withTemplatesKnown(call, inventory, matching);
    const judged = chosen.filter((g) => !g.template);
    if (args.state === 'no-job') return guestsWithoutJob(call, judged, unreported, args);
    const asks = (field: string): boolean => page.fields?.includes(field) === true;
    const byDay = ['days', 'days_verified', 'days_copies', 'reason'].some(asks);
    const asked = args.state === 'template' || args.vmid !== undefined ? chosen : judged;
    const [{ data, ...gaps }, guests] = await Promise.all([
      readCoveragePage(call, inventory, { guests: asked, maxAge, byDay }, page),
      guestCoverage(call),
    ]);
    const { covered, scan, part, keys } = data;
    // A guest's row waits for the page that reads its snapshots.
    const inPart = part && new Set(part.guests);
    const shown = covered.filter((c) => (args.state ?? c.state) === c.state && inPart?.has(c.guest) !== false);
    const filtered = args.state !== undefined || args.node !== undefined || args.pool !== undefined || args.vmid !== undefined;
    const orphans =
      filtered || scan.continued ? [] : await labelled(call, orphansOf(data.found, inventory.guests, data.creationTimes), guests);
    const unread = `verification was read for ${part?.guests.length} of ${covered.length} guests; of the others, only the age of the newest backup is known`;
    const noun = `${visiblePrefix(guests)}guest`;
    const isOnePage = scan.unfinished === undefined && !scan.continued;
    const one = args.vmid === undefined ? undefined : covered[0];
    const [verdict, ...news] = coverageNews(covered, noun, args.state);
    const templates = chosen.length - asked.length;
    const ofAll = firstLines(
      [isOnePage ? verdict : `On this page: ${verdict}`, ...news],
      !isOnePage && totalsText(counted(judged.length, noun), data.withoutJob),
      maxAge !== undefined && `Fresh means at most ${formatDuration(maxAge)} old`,
      orphansText(orphans),
      templates > 0 && `${counted(templates, 'template is', 'templates are')} not counted`,
    );
    const excerpt = one?.lastRun?.ok === false ? await readRunExcerpt(call, one.guest.vmid, one.lastRun.task) : one && NOT_ASKED;
    const rowOf = (c: GuestCoverage) => {
      const row = guestRow(c, data.definitions, page.asked, byDay ? data.history : undefined);
      // The headline about one guest names its best copy.
      const better = one ? undefined : betterCopyText(c, page.asked);
      return better === undefined ? row : { ...row, issues: [...(row.issues ?? []), better] };
    };
    return {
      ...(one ? guestLines(one, page.asked) : ofAll),
      sections: {
        guests: {
          rows: shown.map(rowOf),
          key: (row) => keys.get(row.vmid ?? 0) ?? [],
          unfinished: scan.unfinished ?? part?.unfinished,
        },
        orphans: orphans.length === 0 ? undefined : orphans.map(orphanRow),
        log_excerpt: excerpt?.data,
      },
      gaps: mergeGaps(
        gaps,
        unreported,
        excerpt ?? guests,
        offlineGaps(inventory, new Set(chosen.map((g) => g.node))),
        truncationGaps(part !== undefined, unread, 'verification of the guests on later pages'),
      ),
      notes: notesOf(data, orphans),
      next: await stepsToFailure(call, shown),
    };
  },
});

function outsidePoolAnswer({ vmid, pool }: Filters) {
  return {
    headline: `Guest ${vmid} is not in pool ${pool}, so its backups weren't checked.`,
    sections: { guests: { rows: [], key: () => [] } },
    gaps: NO_GAPS,
    next: [suggestCall('check_backup_coverage', `vmid=${vmid} checks them.`)],
  };
}

async function stepsToFailure(call: Call, shown: readonly GuestCoverage[]): Promise<readonly Words[]> {
  const failed = shown.flatMap(({ lastRun }) => (lastRun?.ok === false ? [lastRun.task] : []));
  const logSteps = failed.slice(0, 1).map(({ upid }) => suggestCall('get_task', `upid=${upid} shows the log of a failed run.`));
  return [...(await readServerSideSteps(call, failed)), ...logSteps];
}

function matchesFilters(guest: Guest, filters: Filters): boolean {
  return (
    (filters.node === undefined || guest.node === filters.node) &&
    (filters.pool === undefined || isInPool(guest, filters.pool)) &&
    (filters.vmid === undefined || guest.vmid === filters.vmid)
  );
}

/** Parses `max_age` into seconds. */
function parseMaxAge(given: string): number {
  const seconds = secondsIn(given);
  if (seconds === undefined)
    throw new ApiError('bad-argument', `max_age: ${JSON.stringify(given)} is not an age.`, { hint: 'Use 36h, 2d or 1w.' });
  return seconds;
}

/** What is known of all guests if a page judges only some of them. */
function totalsText(guests: string, withoutJob: number | undefined): string {
  return `There are ${guests} in all${withoutJob === undefined ? '' : `, ${withoutJob} in no backup job`}`;
}

function notesOf({ everywhere, covered, scan }: CoveragePage, orphans: readonly LabelledOrphan[]): readonly string[] {
  const notes: string[] = [];
  const servers = everywhere.byGuest.map((server) => server.storage).join(', ');
  if (covered.some(({ safety }) => safety?.hasSecond === 'no')) notes.push(NO_SECOND_COPY_NOTE);
  if (covered.some(restsOnLogs)) notes.push(BY_LOGS_NOTE);
  const switchedOff = unique(everywhere.places.filter(({ standIn }) => standIn === 'asleep').map(({ storage }) => storage));
  if (switchedOff.length > 0)
    notes.push(`${inSentence(switchedOff)} ${switchedOff.length === 1 ? 'is' : 'are'} off now, as usual.`);
  if (scan.byNumber) notes.push('Rows are sorted by vmid, not worst first, because they span several pages.');
  if (servers !== '' && !scan.continued && covered.length > 1)
    notes.push(`On ${servers}, this token sees only the backups of visible guests, not those of deleted guests.`);
  const hasSharedOrphans = orphans.some((orphan) =>
    everywhere.places.some((place) => place.storage === orphan.storage && place.node === undefined),
  );
  if (hasSharedOrphans) notes.push('On shared storage, backups with no matching guest may belong to another cluster.');
  return notes;
}
