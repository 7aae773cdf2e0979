import type { SavedRun } from '../../src/findings/news.ts';
import { readForReport } from '../../src/server/read-for-report.ts';
import { makeReport, type ReportData, type ReportOptions } from '../../src/view/report.ts';
import { parseSavedFindings } from '../../src/view/saved-findings.ts';
import { type Harness, type HarnessOptions, openHarness } from './harness.ts';

/** Reads an in-process cluster as `report` does. */
export async function dataOf(options: HarnessOptions, prepare?: (harness: Harness) => void): Promise<ReportData> {
  const harness = await openHarness({ coarseHistory: true, ...options });
  prepare?.(harness);
  const data = await readForReport(harness.runtime, false).finally(() => harness.close());
  if ('error' in data) throw new Error(data.error);
  return data;
}

/** A report, with its changes as `new PVE-S05 pve1 pve/data`, and with what the next report would read from its page. */
export function reportOf(data: ReportData, previous?: SavedRun, options: Partial<ReportOptions> = {}) {
  const report = makeReport(data, { name: '', version: '1', previous, ...options });
  const { comparison } = report.news;
  return {
    ...report,
    comparison,
    json: report.json(),
    changes: comparison?.changes.map(({ kind, finding }) => `${kind} ${finding.check} ${finding.on}`),
    changed: comparison && report.isNews,
    saved: parseSavedFindings(report.html),
  };
}
