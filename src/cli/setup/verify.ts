import { loadSettings } from '../../config/load-settings.ts';
import type { Environment } from '../../config/variables.ts';
import { createScrubber } from '../../redact/scrub-text.ts';
import { checkCluster } from '../check-cluster.ts';
import { renderReport } from '../check-report.ts';
import { verdictOf } from '../check-verdict.ts';
import { EXIT, type ExitCode } from '../exit-codes.ts';
import { paintFor, widthOf } from '../terminal.ts';
import type { Dialog } from './dialog.ts';

/**
 * Runs `check` with these variables. Shows the report only if something is wrong, leaving out advice on optional privileges.
 * @throws ConfigErrors
 */
export async function verify(ui: Dialog, variables: Environment): Promise<{ exit: ExitCode; reasons: readonly string[] }> {
  const { clusters } = await loadSettings({ env: variables });
  const [cluster] = clusters.values();
  if (cluster === undefined) throw new Error('settings without a cluster');
  const report = await checkCluster(cluster, { writeProbe: false, progress: (what) => ui.info(what) });
  const verdict = verdictOf(report);
  if (verdict.exit === EXIT.ok) return verdict;
  const { access } = report;
  const needed =
    access === undefined ? {} : { access: { ...access, grants: access.grants.filter(({ kind }) => kind === 'core') } };
  const text = renderReport(
    { ...report, ...needed },
    {
      paint: paintFor(process.stdout, process.env),
      width: widthOf(process.stdout),
      now: Date.now(),
    },
  );
  process.stdout.write(`\n${createScrubber([cluster.tokenSecret.reveal()]).text(text).text}`);
  return verdict;
}
