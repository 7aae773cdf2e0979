import { counted, FORECAST_REACH, formatForecast, shareOf, shortList, wholePercent } from '../../answer/units.ts';
import { type Forecast, type StorageForecast, soonest } from '../../models/metrics/forecast.ts';
import type { ThinPoolUse } from '../../models/metrics/read-thin-pool-use.ts';
import { sizeChangeText } from '../../models/metrics/size-change.ts';
import type { Failover, NodeOutlook } from '../../models/placement/capacity.ts';
import { type Model, memoryNote } from '../../models/placement/model.ts';
import { unknownRuleText } from '../../models/placement/rule-status.ts';
import { type Storage, storageLabel } from '../../pve/storage/read-storage.ts';
import { stopOf, stopText, type WriteStop } from '../../pve/storage/write-stop.ts';
import { DAY } from '../../util/time/durations.ts';

/** The headline mentions a storage only if it will be full within this time. */
const SOON_SECONDS = 90 * DAY;

function describeTimeToFull(fullIn: number, confidence: Forecast['confidence']): string {
  if (fullIn === 0) return 'full';
  return `full in ${formatForecast(fullIn)}${fullIn > FORECAST_REACH ? '' : ` (${confidence} confidence)`}`;
}

function placeName(s: Storage): string {
  return s.shared ? s.storage : `${s.storage} on ${s.nodes[0]}`;
}

/**
 * Builds the headline. Node failure is assessed on memory, votes, HA's rules and Ceph, ignoring disks and devices that tie a guest to its node.
 */
export function headlineOf(
  nodes: readonly NodeOutlook[],
  onNode: string | undefined,
  forecasts: readonly StorageForecast[],
  visible: string,
): string {
  const online = nodes.filter((n) => n.status === 'online');
  const words =
    online.length === 0 ? ['its load and the state of its guests are unknown'] : describeNodeLoss(online, onNode, visible);
  const next = soonest(forecasts);
  if (next?.forecast?.fullIn !== undefined && next.forecast.confidence !== 'low' && next.forecast.fullIn <= SOON_SECONDS)
    words.push(
      `${placeName(next.storage)} ${next.forecast.fullIn === 0 ? 'is' : 'will be'} ${describeTimeToFull(next.forecast.fullIn, next.forecast.confidence)}`,
    );
  const scope =
    onNode === undefined
      ? `${online.length} of ${counted(nodes.length, 'node')} online`
      : `Node ${onNode} is ${nodes[0]?.status ?? 'unknown'}`;
  return `${scope}; ${words.join('; ')}`;
}

function describeNodeLoss(online: readonly NodeOutlook[], onNode: string | undefined, visible: string): string[] {
  const of = (verdict: Failover['verdict']) => online.filter((n) => n.down?.verdict === verdict).map((n) => n.node);
  const [bad, tight] = [of('does-not-fit'), of('fits-by-use')];
  const subject = `the ${visible}guests of ${onNode ?? 'any one node'}`;
  const words: string[] = [];
  if (bad.length > 0) words.push(`the other nodes don't have enough memory to take over from ${bad.join(' or ')}`);
  if (tight.length > 0)
    words.push(`if ${tight.join(' or ')} fails, its ${visible}guests fit elsewhere only if they use no more memory than now`);
  const fatal = online.filter((n) => n.quorum === 'lost').map((n) => n.node);
  if (words.length === 0) {
    if (of('unknown').length > 0)
      words.push(`can't tell whether the other nodes have enough memory if ${onNode ?? 'a node'} fails`);
    else if (of('no-other-node').length > 0) words.push('there is no other node to take over');
    // Free memory is irrelevant if quorum is lost.
    else if (fatal.length < online.length) words.push(`the rest of the cluster has enough memory for ${subject}`);
  }
  const [unknownRule] = online.flatMap((n) => n.down?.unknownRules ?? []);
  if (unknownRule !== undefined) words.push(unknownRuleText(unknownRule));
  const pinned = online.flatMap((n) => n.down?.pinned.map(({ vmid }) => vmid) ?? []);
  // The headline is short, so this only qualifies good news.
  if (pinned.length > 0 && bad.length === 0 && fatal.length === 0)
    words.push(`HA's rules leave no other node for ${shortList(pinned)}`);
  const stalling = online.filter((n) => n.ceph?.isCertain === true).map((n) => n.node);
  if (stalling.length > 0) words.unshift(`if ${stalling.join(' or ')} fails, Ceph stops and all guests on it hang`);
  if (fatal.length > 0)
    words.unshift(
      `if ${fatal.length === online.length && onNode === undefined ? 'one more node' : fatal.join(' or ')} fails, quorum is lost and no guest can start`,
    );
  return words;
}

export function stoppedClauses(storages: readonly Storage[], stops: readonly WriteStop[]): readonly string[] {
  const stopped = storages.filter((s) => stopOf(s, stops)?.extent === 'all');
  return stopped.length === 0 ? [] : [`writes fail on ${shortList(stopped.map(storageLabel))}`];
}

export function stoppedNotes(storages: readonly Storage[], stops: readonly WriteStop[]): readonly string[] {
  return storages.flatMap((storage) => {
    const stop = stopOf(storage, stops);
    return stop === undefined ? [] : [`${placeName(storage)} ${stopText(stop)}.`];
  });
}

/** Lists thin pools that are running out of metadata space. Neither forecasts nor storage usage reveal this. */
export function tightPools(pools: readonly ThinPoolUse[], warnAtPercent: number): readonly string[] {
  return pools.flatMap((p) => {
    const share = shareOf(p.metadataUsed, p.metadataSize);
    return share === undefined || share * 100 < warnAtPercent
      ? []
      : [`metadata of thin pool ${p.name} on ${p.node} is ${wholePercent(share)} full`];
  });
}

export function storageHeadline(forecasts: readonly StorageForecast[]): string {
  const words = forecasts.map(({ storage: s, forecast: f }) => {
    if (s.total === undefined) return `${placeName(s)}: ${s.state === 'unknown' ? "can't be read right now" : s.state}`;
    const when =
      f?.fullIn === undefined ? `no forecast (${f?.trend ?? 'history not read'})` : describeTimeToFull(f.fullIn, f.confidence);
    const used = shareOf(s.used, s.total);
    return `${placeName(s)}: ${used === undefined ? 'usage unknown' : `${wholePercent(used)} used`}, ${when}`;
  });
  return words.join('; ');
}

export function overviewNotes(model: Model | undefined, forecasts: readonly StorageForecast[]): readonly string[] {
  const notes: string[] = [];
  if (model !== undefined && model.online.length > 1) {
    notes.push(
      `if_node_fails is about memory: HA's guests go where HA would put them, then the others. ${memoryNote(model)} search_inventory depends_on=node:NAME also checks disks, devices and networks.`,
    );
    if (!model.facts.allGuests)
      notes.push('Only visible guests are counted. Hidden guests may also need memory, so if_node_fails may be "unknown".');
  }
  if (forecasts.some((f) => f.forecast !== undefined))
    notes.push(
      "Forecasts extrapolate the last month's trend; storages that share a file system all show the earliest estimate. full_in is empty if usage is flat, falling or erratic.",
    );
  for (const { storage, resized } of forecasts)
    if (resized?.replaced === true)
      notes.push(
        `Another file system has taken the place of ${placeName(storage)}, as when a disk is unmounted: ${sizeChangeText(resized)}.`,
      );
  return notes;
}
