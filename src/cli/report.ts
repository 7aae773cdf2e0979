import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { ConfigError, ConfigErrors, unusable } from '../config/config-error.ts';
import { readFileFromDisk, whyUnreadable } from '../config/read-file.ts';
import { createRuntime } from '../server/runtime.ts';
import { callForView } from '../server/serve-view.ts';
import { makeReport, reportQuestions } from '../view/report.ts';
import { parseSavedFindings, type SavedFindings } from '../view/saved-findings.ts';
import { EXIT, type ExitCode } from './exit-codes.ts';
import { linePrinter } from './print-line.ts';
import { exitCodeFor } from './shell/call.ts';
import { type ClusterFlags, openOneCluster } from './view.ts';

export interface ReportFlags extends ClusterFlags {
  readonly out?: string | undefined;
  readonly previous?: string | undefined;
  readonly deep?: boolean | undefined;
}

/** Many times the report of the largest cluster, and small enough for a small heap. */
const MAX_REPORT_MIB = 32;

/** Time limit for a deep report, in milliseconds. A page has no cursor, so one call must read every guest. */
const DEEP_BUDGET_MS = 30 * 60_000;

const printLine = linePrinter('report');

/**
 * `mcp-proxmox report`: renders the cluster's state as a single page. With `--out`, the page is written to that file and a short
 * summary for email is printed to stdout. Otherwise the page itself is printed.
 */
export async function runReport(flags: ReportFlags): Promise<ExitCode> {
  const previous = flags.previous === undefined ? undefined : await readPrevious(flags.previous);
  const { settings, close } = await openOneCluster(flags, printLine);
  const runtime = createRuntime(settings);
  try {
    const budgetMs = flags.deep === true ? DEEP_BUDGET_MS : undefined;
    const asked = Object.entries(reportQuestions(flags.deep)).map(
      async ([name, question]) => [name, await callForView(runtime, question, { budgetMs })] as const,
    );
    const replies = Object.fromEntries(await Promise.all(asked));
    const { Health: health } = replies;
    if (health === undefined || 'error' in health) {
      printLine(health?.error ?? 'the cluster was not read');
      return exitCodeFor(health?.kind);
    }
    const [cluster = ''] = settings.clusters.keys();
    const report = makeReport(cluster, replies, previous);
    if (flags.out === undefined) process.stdout.write(report.html);
    else {
      // The report lists guests, nodes and their problems, so make a new file readable only by its owner.
      await writeFile(flags.out, report.html, { mode: 0o600 }).catch((thrown: unknown) => {
        throw unusable('--out', thrown, 'a writable file');
      });
      process.stdout.write(`${report.text}\n\n${flags.out}\n`);
    }
    return report.critical ? EXIT.critical : EXIT.ok;
  } finally {
    await runtime.close();
    await close();
  }
}

/** Reads the previous report. A missing file isn't an error, because a scheduled job passes `--previous` even on its first run. */
async function readPrevious(path: string): Promise<SavedFindings | undefined> {
  const html = existsSync(path) ? readReport(path) : undefined;
  const known = html === undefined ? undefined : parseSavedFindings(html);
  if (known === undefined)
    printLine(`${path} ${html === undefined ? 'does not exist yet' : 'is not a report'}: skipping the comparison`);
  return known;
}

function readReport(path: string): string {
  try {
    return readFileFromDisk(path, MAX_REPORT_MIB).text;
  } catch (thrown) {
    const what = `the file ${whyUnreadable(thrown)}`;
    throw new ConfigErrors([new ConfigError('--previous', { what, accepts: 'an earlier report' })]);
  }
}
