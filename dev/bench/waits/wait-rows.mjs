/**
 * Measures what every tool and command costs over a slow link: requests, round trips in sequence, TLS handshakes, bytes, waiting and
 * CPU time. The program runs on a simulated clock, so only the CPU time depends on this machine. Not for Windows.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { backupServerSettings, clusterSettings } from '../settings.mjs';
import { startCluster } from '../start-cluster.mjs';
import { print } from '../table.mjs';
import { BACKUP_SERVER_CALLS, COMMANDS, clusterCalls, PAGES } from './calls.mjs';
import { floorOf, forcedTrips } from './floor.mjs';
import { callsTable, mainCallsTable, meansTable, traceLines } from './tables.mjs';
import { askEach, WAYS } from './ways.mjs';

/** The date on which every simulation starts. */
const EPOCH = Date.parse('2026-12-01T09:00Z');

/** For `parseArgs`. dev/performance.md explains them. */
export const WAIT_OPTIONS = {
  sizes: { type: 'string' },
  ways: { type: 'string' },
  only: { type: 'string' },
  rtt: { type: 'string' },
  mbit: { type: 'string' },
  trace: { type: 'boolean' },
  json: { type: 'string' },
  answers: { type: 'string' },
};

function parseSize(size) {
  if (size === 'healthy') return undefined;
  const [, nodes, guests] = /^(\d+)x(\d+)$/.exec(size) ?? [];
  if (guests === undefined) throw new Error(`--sizes: "${size}" is not a size. Use healthy, or nodes and guests as in 12x1200.`);
  return { nodes: Number(nodes), guests: Number(guests) };
}

function parseWay(way) {
  if (!WAYS.includes(way)) throw new Error(`--ways: "${way}" is not a way. Use ${WAYS.join(', ')}.`);
  return way;
}

/** Returns a way's calls, grouped by the settings that they need. Only a backup server's own tools get its settings. */
function groupsOf(way, folder, cluster) {
  const settings = clusterSettings(folder, cluster, cluster.logs);
  if (way === 'view')
    return [{ settings, calls: PAGES.map((page) => ({ name: `view ${page}`, questions: cluster.questions[page] })) }];
  const own = { settings, calls: [...clusterCalls(cluster.subjects), ...(way === 'shell' ? COMMANDS : [])] };
  if (cluster.server === undefined) return [own];
  return [own, { settings: { ...settings, ...backupServerSettings(folder, cluster.server) }, calls: BACKUP_SERVER_CALLS }];
}

/** Reduces the meter's figures for one call to a result. Times are in milliseconds. */
function summarise({ call, state, requests, handshakes, askedAt, answeredAt, cpuMs }, rtt) {
  const judged = requests.map((request) => ({ ...request, forced: forcedTrips(request, call.args ?? {}, state === 'warm') }));
  const most = (key) => Math.max(0, ...judged.map((request) => request[key]));
  return {
    name: call.name,
    state,
    requests: requests.length,
    chain: most('chain'),
    forced: most('forced'),
    handshakes,
    kB: requests.reduce((sum, { bytes }) => sum + bytes, 0) / 1000,
    wait: answeredAt - askedAt,
    floor: floorOf(judged, rtt),
    cpuMs,
  };
}

function saveAnswer(folder, { size, name, way, state }, answer) {
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, `${size} ${name} ${way} ${state}.txt`.replace(/[ /]/g, '_')), answer);
}

/** Prints a table for each size as soon as it is measured. Returns the lines of the two tables that sum up all sizes. */
export async function waitRows(folder, program, options) {
  const { sizes = 'healthy,12x1200', only = '', rtt = '40', mbit = '50' } = options;
  const ways = options.ways?.split(',').map(parseWay) ?? WAYS;
  const link = { rtt: Number(rtt), mbit: Number(mbit) };
  const isWanted = ({ name }) => new RegExp(only).test(name);

  async function measure(size, cluster) {
    const results = [];
    for (const way of ways)
      for (const { settings, calls } of groupsOf(way, folder, cluster))
        for await (const figures of askEach(way, { program, settings, link, epoch: EPOCH, folder }, calls, isWanted)) {
          const result = { size, way, ...summarise(figures, link.rtt) };
          results.push(result);
          if (options.answers) saveAnswer(options.answers, result, figures.answer);
          if (options.trace) print(traceLines(result, figures));
        }
    return results;
  }

  const all = [];
  for (const size of sizes.split(',')) {
    const cluster = await startCluster(folder, { size: parseSize(size), epoch: EPOCH, pages: PAGES }, 'waits/simulator');
    const results = await measure(size, cluster).finally(cluster.stop);
    print([`${size}, at ${rtt} ms and ${mbit} Mbit/s:`, '', ...callsTable(results)]);
    all.push(...results);
  }
  if (options.json) writeFileSync(options.json, JSON.stringify(all));
  return [...meansTable(all), '', ...mainCallsTable(all)];
}
