/** check_health for someone who has backup servers, but no cluster. */

import { z } from 'zod';
import type { CallContext } from '../../api/call.ts';
import { ApiError } from '../../api/errors.ts';
import { NO_GAPS } from '../../api/reading.ts';
import { entriesFor } from '../../findings/accepting.ts';
import { checkContext, shortId } from '../../findings/check.ts';
import { SEVERITIES } from '../../findings/severity.ts';
import { withOtherFactsAbsent } from '../../health/all-facts.ts';
import { backupServerChecks, isPerGroupCheck, MORE_GROUPS } from '../../health/backups/server-checks.ts';
import { readServerFacts } from '../../health/backups/server-facts.ts';
import type { Check } from '../../health/engine/define-check.ts';
import { judgeHealth } from '../../health/run/judge.ts';
import { checkOf } from '../../health/run/select-checks.ts';
import type { ServerReport } from '../../models/backup-server/read-reports.ts';
import { backupServersOf } from '../../pbs/api/call.ts';
import { pbs } from '../../pbs/api/product.ts';
import { defineToolFor } from '../../toolkit/define-tool.ts';
import { suggestCall } from '../../util/words/phrase.ts';
import { rowContext } from './finding-rows.ts';
import { type HealthResult, healthAnswer, healthOutput } from './health-answer.ts';
import { serverSections, serverTables } from './server-tables.ts';

export const checkServers = defineToolFor(pbs, {
  name: 'check_health',
  title: 'Health check',
  toolset: 'pbs',
  description:
    'Anything wrong or worth worrying about on the backup server? Its problems, most severe first. check= explains a finding and its fix.',
  searchHint: 'health problems issues errors warnings diagnose broken worry alerts',
  params: {
    check: z
      .array(z.string().min(1).max(12))
      .max(backupServerChecks.length)
      .describe('Checks to run, such as PBS-V01')
      .optional(),
    severity: z.enum(SEVERITIES).describe('Minimum severity').optional(),
    deep: z.boolean().describe('No effect without a cluster').optional(),
    ignored: z.boolean().describe('Also show accepted findings').optional(),
  },
  paged: true,
  output: { ...healthOutput, ...serverTables },
  async run(args, context, page) {
    // The first page starts at 0. Later pages continue with the backup groups that time didn't reach.
    const from = Number(page.after?.[0] ?? 0);
    const checks = selectServerChecks(args.check ?? [], from);
    const { stoppedAt, reports, ...result } = await examineServers(context, checks, from);
    const answer = healthAnswer(result, {
      ...args,
      isPart: from > 0 || stoppedAt !== undefined,
      keyPrefix: [from],
      unfinished: stoppedAt === undefined ? undefined : { after: [stoppedAt], why: MORE_GROUPS },
      context: rowContext([], context.missing),
      picksColumns: page.fields !== undefined,
      inView: serverSections(reports, context.now() / 1000),
      notes: [],
      next: [suggestCall('get_backup_server', 'shows the datastores and jobs')],
      now: context.now(),
    });
    return { ...answer, reportsUnreachable: true };
  },
});

/** Returns the checks with these ids, or all checks if there are no ids. Later pages run only the checks of backup groups. */
function selectServerChecks(ids: readonly string[], pageStart: number): readonly Check[] {
  const checks = ids.length > 0 ? [...new Set(ids.map(requireServerCheck))] : backupServerChecks;
  return pageStart === 0 ? checks : checks.filter(isPerGroupCheck);
}

function requireServerCheck(id: string): Check {
  const check = checkOf(id);
  if (backupServerChecks.includes(check)) return check;
  throw new ApiError('bad-argument', `check: ${shortId(check)} needs a cluster, and none is configured.`, {
    hint: "The ids of a backup server's checks begin with PBS-.",
  });
}

/**
 * Runs checks on all configured backup servers.
 *
 * @param from the `stoppedAt` of the previous page, which is set if some backup groups remain unread
 */
export async function examineServers(
  context: CallContext,
  checks: readonly Check[],
  from = 0,
): Promise<HealthResult & { readonly stoppedAt: number | undefined; readonly reports: readonly ServerReport[] }> {
  const servers = backupServersOf(context);
  const [firstServer] = servers;
  if (firstServer === undefined) throw new Error('the call has no backup server');
  const facts = await readServerFacts(servers, from);
  const { health } = firstServer.session;
  const { entries: acceptances, skipped, fault: acceptedFileError } = await entriesFor(health, undefined);
  const checkSettings = checkContext(context.now(), health.thresholds);
  const focus = { node: undefined, vmid: undefined };
  const verdict = judgeHealth(checks, withOtherFactsAbsent(facts), {
    context: checkSettings,
    focus,
    guests: [],
    acceptances,
    skipped,
  });
  return {
    verdict,
    outages: [],
    cluster: undefined,
    gaps: NO_GAPS,
    acceptedFileError,
    stoppedAt: facts.nextGroupPage.data,
    reports: facts.serverDatastores.data ?? [],
  };
}
