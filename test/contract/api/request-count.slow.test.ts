/**
 * T26 (test/field-faults.md): the number of requests must not grow with the number of guests. With ten times the guests on the
 * same nodes, a call may send only a few more requests, unless it needs details of each guest. A full health check and the
 * timeline read guests within a budget, so their requests stop growing once that is spent.
 */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { healthChecks } from '../../../src/health/all-checks.ts';
import { FULLY_CHECKED, requestsPerGuest } from '../../../src/health/engine/budget.ts';
import { MAX_OTHER_GUESTS } from '../../../src/health/subject/other-guests.ts';
import { typical } from '../../support/combinations.ts';
import { worldOf } from '../../support/demo-world.ts';
import { coveredTools, type Examples, examplesFor, examplesOf } from '../../support/examples.ts';
import { type Harness, openHarness } from '../../support/harness.ts';

/**
 * Number of extra requests allowed on a larger cluster, to cover additional groups, pools or pages. It is too small to allow one
 * request per guest.
 */
const SLACK = 6;
/** Maximum number of requests per call on the small cluster. */
const MOST = 60;
/** Besides those, per node. The large clusters have nine runs a night, and guests whose last backups are weeks old. */
const MOST_BACKUP_LOGS = 90;
/** Maximum number of requests of a full health check: its budget for guests, plus what it reads about nodes, storages and backups. */
const MOST_FOR_HEALTH = FULLY_CHECKED * requestsPerGuest(healthChecks) + 280;
/** The timeline also reads the status of running VMs, because a frozen one looks healthy in the cluster's list. */
const MOST_FOR_TIMELINE = MOST + FULLY_CHECKED;
/** The demo has storages in trouble. To grade that, these tools read a limited number of guests' configurations. */
const GRADE_BY_GUESTS: ReadonlySet<string> = new Set(['get_node_status', 'get_guest', 'get_ha_status', 'list_storage']);
/** They look further when something is wrong. What a healthy answer costs is tested beside each tool. */
const MOST_IN_TROUBLE = 75;
/** Besides those, the configurations of the guests that the answer is about. */
const MOST_CONFIGS = MAX_OTHER_GUESTS + 8;
/**
 * True if a call needs per-guest requests. Backup servers list backups per guest; `deep`, `depends_on` and `list_hardware` need
 * guest configurations; and snapshots and file systems can only be read per guest. Each of these tools has a time limit and a guest
 * limit.
 */
function isAboutEachGuest(name: string, args: Readonly<Record<string, unknown>>): boolean {
  // It names the guests on the disks of a small cluster, and of a node with a fault.
  if (name === 'list_node_disks') return true;
  if (name === 'list_snapshots') return args['vmid'] === undefined && args['name'] === undefined;
  if (name === 'list_guests' && ('fields' in args || 'list' in args)) return true;
  // An auditor can't list a storage's disks, so they come from the configurations.
  if (name === 'list_storage_content' && 'storage' in args && !('content' in args)) return true;
  if (name === 'check_backup_coverage' || name === 'list_hardware' || args['sort'] === 'disk') return true;
  return args['deep'] === true || args['depends_on'] !== undefined || String(args['sections']).includes('reboot');
}

function runsEveryCheck(name: string, args: Readonly<Record<string, unknown>>): boolean {
  const isNarrowed = ['area', 'check', 'vmid'].some((key) => key in args);
  return name === 'get_cluster_overview' || (name === 'check_health' && !isNarrowed);
}

/** The most that a call may send if it reads guests within a budget. */
function budgetOf(name: string, args: Readonly<Record<string, unknown>>): number | undefined {
  if (runsEveryCheck(name, args)) return MOST_FOR_HEALTH;
  return name === 'get_incident_timeline' && !('vmid' in args) ? MOST_FOR_TIMELINE : undefined;
}

let small: Harness;
let large: Harness;
let larger: Harness;
let examples: Examples;
beforeAll(async () => {
  small = await openHarness({ nodes: 3, guests: 60 });
  // Large enough for a health check to reach each of its limits, such as that on the guests asked for their addresses.
  large = await openHarness({ nodes: 3, guests: 900 });
  larger = await openHarness({ nodes: 3, guests: 1_500 });
  examples = examplesFor(worldOf(small.demo));
});
afterAll(async () => {
  await small.close();
  await large.close();
  await larger.close();
});

interface Cost {
  readonly requests: number;
  /** How many of the requests read a configuration in order to grade a fault. */
  readonly configs: number;
}

async function costOf(harness: Harness, name: string, args: Readonly<Record<string, unknown>>): Promise<Cost> {
  harness.session.clearCache();
  const from = harness.demo.requests.length;
  const { stats } = await harness.call(name, args);
  // These grow with the runs, and a session reads each only once.
  const logs = harness.demo.requests.slice(from).filter(({ path }) => /vzdump.*\/log$/.test(path));
  for (const node of new Set(logs.map(({ path }) => path.split('/')[2])))
    expect(logs.filter(({ path }) => path.split('/')[2] === node).length).toBeLessThanOrEqual(MOST_BACKUP_LOGS);
  const requests = stats.requests - logs.length;
  // An auditor can't list a thin pool's volumes, so check_capacity adds up a limited number of configurations.
  if (!GRADE_BY_GUESTS.has(name) && name !== 'check_capacity') return { requests, configs: 0 };
  return { requests, configs: harness.demo.requests.slice(from).filter(({ path }) => /\/\d+\/config$/.test(path)).length };
}

describe('T26 requests', () => {
  it.each(coveredTools)("%s doesn't send requests for each guest", async (name, tool) => {
    const grown: string[] = [];
    for (const args of typical(examplesOf(tool, examples))) {
      if (isAboutEachGuest(name, args)) continue;
      const usual = GRADE_BY_GUESTS.has(name) ? MOST_IN_TROUBLE : MOST;
      const budget = budgetOf(name, args);
      const [from, to, most] = budget === undefined ? [small, large, usual] : [large, larger, budget];
      const [few, many] = [await costOf(from, name, args), await costOf(to, name, args)];
      // The guests of one node of the large cluster don't use up the whole budget yet.
      const limit = runsEveryCheck(name, args) && 'node' in args ? most : few.requests - few.configs + SLACK;
      if (many.requests - many.configs > limit || few.requests - few.configs > most)
        grown.push(`${JSON.stringify(args)}: ${few.requests - few.configs} requests, then ${many.requests - many.configs}`);
      expect(many.configs).toBeLessThanOrEqual(MOST_CONFIGS);
    }
    expect(grown.join('\n')).toBe('');
  });

  it("says so if the reading of guests' configurations stops at its limit", async () => {
    expect((await costOf(large, 'list_storage', {})).configs).toBe(MAX_OTHER_GUESTS);
    expect((await large.call('list_storage')).text).toContain(`only ${MAX_OTHER_GUESTS} of`);
  });
});
