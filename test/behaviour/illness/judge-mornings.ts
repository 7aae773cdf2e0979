/**
 * Plays four mornings: a usual one, two with an illness, and the recovery. Nothing else changes, so there is no other news.
 * Then the illness begins again, in the very night in which all the cluster's alarms arise. It must hold none back.
 */
import { CHECK } from '../../../src/findings/check-ids.ts';
import { isNewOrWorseAlarm, NO_NEWS } from '../../../src/report/compare/classify-changes.ts';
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

/**
 * Returns a function that lists what the reports get wrong during an illness.
 *
 * @param readIll reads the report's data during the illness
 */
export async function createMorningsJudge(scene: Scene, usual: ReportData, readIll = readReport) {
  const { saved: first } = reportOn(0, scene, usual);
  const listedOnlyByServer = await storagesJudgedByLogsWithoutServer(scene);
  const beforeAlarms = { ...first, findings: first.findings.filter(({ severity }) => severity === 'info') };
  const announcedBy = ({ comparison }) => comparison.changes.filter(isNewOrWorseAlarm).map(({ finding }) => faultKey(finding));
  const usuallyAnnounced = new Set(announcedBy(reportOn(1, scene, usual, beforeAlarms).news));

  /** Lists the real alarms that the report finds despite the illness, but doesn't announce. */
  function heldAlarms(ill: ReportData, { kind, node }: Illness): readonly string[] {
    const { news } = reportOn(1, scene, ill, beforeAlarms);
    const announced = announcedBy(news);
    const found = news.saved.findings.filter((finding) => finding.severity !== 'info' && usuallyAnnounced.has(faultKey(finding)));
    // A node that is off doesn't say which of its guests are templates, which need no backup.
    const mayBeTemplate = (finding) =>
      finding.check === CHECK.guestInNoBackupJob && kind === 'is off' && node !== undefined && finding.node === node;
    // Without its details, a failed task can't be told from one that the last report knew.
    const mayBeKnown = ({ check, on }) => news.comparison.carried.some((old) => old.check === check && old.on === on);
    const held = found.filter(
      (finding) => !announced.includes(faultKey(finding)) && !mayBeTemplate(finding) && !mayBeKnown(finding),
    );
    return held.map(({ severity, check, on }) => `holds back ${severity} ${check} ${on}`);
  }

  return async (illness: Illness): Promise<readonly string[]> => {
    const { result: ill, answered } = await readIll(scene, illness);
    if (!('error' in ill))
      return [...falseNews(scene, { first, usual, ill, listedOnlyByServer }, illness), ...heldAlarms(ill, illness)];
    const hasInventory = answered.some(({ endpoint }) => endpoint === '/cluster/resources');
    return hasInventory ? [`no report: ${ill.error.split('\n')[0]}`] : [];
  };
}

/** A report may truly say that these can no longer be listed, if it fails to read their backup server. */
async function storagesJudgedByLogsWithoutServer(scene: Scene): Promise<readonly string[]> {
  if (scene.settings.backupServers.size === 0) return [];
  const { result } = await readReport({ ...scene, settings: { ...scene.settings, backupServers: new Map() } });
  return reportOn(0, scene, result).news.saved.storagesJudgedByLogs;
}

/** Returns the false news of the three mornings after the `first`. */
function falseNews(scene: Scene, { first, usual, ill, listedOnlyByServer }, illness: Illness): readonly string[] {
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
    const unlisted =
      illness.kind === 'is refused' ? [] : storagesNoLongerListed.filter((one) => !listedOnlyByServer.includes(one));
    return [
      ...announced.map(({ kind, finding: { severity, check, on, fault = '' } }) => `${kind} ${severity} ${check} ${on} ${fault}`),
      ...lostBackups.map((loss) => `lost backups: ${loss}`),
      ...newlyUnanswered.filter((outage) => !outage.includes(illness.node)),
      ...unlisted.map((storage) => `${storage} is no longer listed`),
    ].map((line) => `morning ${index + 1}: ${line}`);
  });
}
