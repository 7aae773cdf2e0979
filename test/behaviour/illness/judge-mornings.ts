/** Plays four mornings: a usual one, two with an illness, and the recovery. Nothing else changes, so there is no other news. */
import { NO_NEWS } from '../../../src/report/compare/classify-changes.ts';
import { faultKey } from '../../../src/report/compare/finding-kinds.ts';
import { makeReport, type ReportData } from '../../../src/report/make-report.ts';
import { readForReport } from '../../../src/report/read-for-report.ts';
import type { SavedRun } from '../../../src/report/runs.ts';
import { parseSavedFindings } from '../../../src/report/saved/saved-findings.ts';
import { DAY } from '../../../src/util/time/durations.ts';
import { LIMIT_MS } from '../../../src/util/time/limits.ts';
import { during, type Illness, isAboutFailure } from './illness.ts';
import type { Scene } from './scenes.ts';

export function readReport(scene: Scene, illness?: Illness) {
  const forReport = (all) => new Map([...all].map(([name, one]) => [name, { ...one, isForReport: true }]));
  const { clusters, backupServers } = scene.settings;
  const settings = { ...scene.settings, clusters: forReport(clusters), backupServers: forReport(backupServers) };
  const budgetMs = LIMIT_MS.report;
  return during(illness, scene, (runtime) => readForReport(runtime, false, { budgetMs }), { budgetMs, settings });
}

/** Makes a morning's report, and reads its page back as the next one would. */
export function reportOn(day: number, scene: Scene, data: ReportData, previous?: SavedRun) {
  const { answer } = data.replies.Health;
  const Health = { answer: { ...answer, as_of: new Date(scene.now + day * DAY * 1000).toISOString() } };
  const report = makeReport({ ...data, replies: { ...data.replies, Health } }, { name: '', version: '1', previous });
  return { ...report, saved: parseSavedFindings(report.html) };
}

/** Returns the false news of the last three mornings. */
export async function judgeMornings(
  scene: Scene,
  usual: ReportData,
  first: SavedRun,
  illness: Illness,
): Promise<readonly string[]> {
  const { result: ill, answered } = await readReport(scene, illness);
  if ('error' in ill) {
    const hasInventory = answered.some(({ endpoint }) => endpoint === '/cluster/resources');
    return hasInventory ? [`no report: ${ill.error.split('\n')[0]}`] : [];
  }
  const aboutFailure = new Set<string>();
  let previous = first;
  return [ill, ill, usual].flatMap((data, index) => {
    const { news, saved } = reportOn(index + 1, scene, data, previous);
    previous = saved;
    const { changes, lostBackups, newlyUnanswered, storagesNoLongerListed } = news.comparison;
    for (const finding of news.saved.findings) {
      const checks = [finding, ...(finding.causes ?? [])].map(({ check }) => check);
      if (data === ill && checks.some((check) => isAboutFailure(check, illness))) aboutFailure.add(faultKey(finding));
    }
    const announced = changes.filter(({ kind, finding }) => !NO_NEWS.includes(kind) && !aboutFailure.has(faultKey(finding)));
    return [
      ...announced.map(({ kind, finding: { severity, check, on, fault = '' } }) => `${kind} ${severity} ${check} ${on} ${fault}`),
      ...lostBackups.map((loss) => `lost backups: ${loss}`),
      ...newlyUnanswered.filter((outage) => !outage.includes(illness.node)),
      ...(illness.kind === 'is refused' ? [] : storagesNoLongerListed.map((storage) => `${storage} is no longer listed`)),
    ].map((line) => `morning ${index + 1}: ${line}`);
  });
}
