import { bool, duration, int, list, long, prose, record, table, text } from '../../answer/spec.ts';
import { sentences } from '../../answer/summary.ts';
import { counted, formatDuration, inSentence, shortList } from '../../answer/units.ts';
import { byText } from '../../api/lenient.ts';
import { attempt, mergeGaps, NO_GAPS, NOT_ASKED } from '../../api/reading.ts';
import { judgeReplicas } from '../../health/subject/judge-targets.ts';
import { isRestless, movesText, readRecentMoves } from '../../models/placement/ha-moves.ts';
import { type HaOutlook, haOutlookOf } from '../../models/placement/ha-outlook.ts';
import { readHaReview, type Unmoved, unmovedOf } from '../../models/placement/ha-review.ts';
import { failsBack, preferredNodes } from '../../models/placement/ha-rules.ts';
import type { Model } from '../../models/placement/model.ts';
import { isUnknownRule, ruleStatus, unknownRuleText } from '../../models/placement/rule-status.ts';
import { pickedText } from '../../models/related-lines/read-lines-about.ts';
import {
  type HaManager,
  type HaOverview,
  type HaResource,
  type HaRule,
  type HaStatus,
  heartbeatAge,
  readHa,
  silentFor,
} from '../../pve/ha/read-ha.ts';
import { isManaged } from '../../pve/inventory/guest-state.ts';
import { type Inventory, offlineGaps, readInventory } from '../../pve/inventory/read-inventory.ts';
import { HA_SERVICES } from '../../pve/inventory/read-services.ts';
import { serviceStep } from '../../pve/inventory/steps.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { nonEmpty } from '../../util/collections/non-empty.ts';
import { MINUTE } from '../../util/time/durations.ts';
import { capitalise } from '../../util/words/capitalise.ts';
import { suggestCall } from '../../util/words/phrase.ts';
import { defineTool } from '../common/define-tool.ts';
import { firstLines } from '../common/first-lines.ts';
import { dependencyColumns, faultRows, findingClauses, findingSteps, urgentFault } from '../common/show-findings.ts';
import { fencingClauses, readHaCauses, readHaLines, readRecentFencings, reasonClause } from './read-ha-causes.ts';

/** Requested HA states in which it is normal for the guest not to be running. */
const REQUESTED_DOWN: ReadonlySet<string> = new Set(['stopped', 'disabled', 'ignored']);

/** Of the fencings before the last. */
const MAX_EARLIER = 3;

/** After so many sentences about what is wrong now, what a failover would meet goes into a note. */
const MAX_LEADING = 4;

export const getHaStatus = defineTool({
  name: 'get_ha_status',
  title: 'High availability (HA)',
  toolset: 'ha',
  description:
    'High availability: which VMs restart on another node when a host dies, which services are in error or on a node being fenced, and the affinity rules or groups.',
  searchHint: 'high availability failover fencing fenced quorum affinity groups rules crm lrm watchdog restart',
  params: {},
  paged: true,
  output: {
    ha: record({
      quorum: text(),
      fencing: text('9.2 and later'),
      master: text(),
      placement: text('rules (9.0 and later) or groups'),
      scheduler: text('the option crs, if a guest has moved lately'),
    }),
    resources: table({
      sid: text(),
      guest: text(),
      state: text('as the manager reports it'),
      requested: text(),
      node: text(),
      problem: text(),
      if_node_fails: text('what hinders its recovery, apart from its problem and from quorum'),
      placement: list('its group, or active rules that name it'),
      preferred: list('the nodes of the highest priority'),
      moves: long(text("in the last day, among each node's newest 25 tasks")),
      max_restart: int(),
      max_relocate: int(),
      failback: bool(),
      comment: text(),
    }),
    depends_on: table(dependencyColumns, 'what HA or a failing guest needs, if that has a problem'),
    journal: prose("HA's and corosync's lines of the last day on two nodes, if HA has a problem"),
    managers: table({
      role: text(),
      node: text(),
      status: text(),
      heartbeat_age: duration(),
      problem: text(),
    }),
    rules: table({
      rule: text(),
      type: text(),
      resources: list(),
      affinity: text('together, apart or avoid nodes'),
      nodes: list('node:priority'),
      strict: bool(),
      enabled: bool(),
      problem: text(),
      comment: text(),
    }),
    groups: table({ group: text(), nodes: list('node:priority'), restricted: bool(), failback: bool(), comment: text() }),
  },
  async run(_args, call) {
    const [ha, inventory] = await Promise.all([readHa(call, 'all'), attempt({}, () => readInventory(call))]);
    const { status, rules, groups, placement } = ha.data;
    const isUsed = inventory.data?.guests.some(({ haState }) => isManaged(haState)) === true;
    const review =
      inventory.data && isUsed ? await readHaReview(call, inventory.data, inventory.data.guests, judgeReplicas) : undefined;
    const outlook = review && haOutlookOf(review.data);
    const moves = review === undefined ? NOT_ASKED : await readRecentMoves(call, review.data);
    const movesOf = ({ vmid }: HaResource) => moves.data?.ofGuests.get(vmid);
    const resources = (status?.resources ?? []).map((r) => {
      const own = movesOf(r);
      const row = resourceRow(r, ha.data, inventory.data, outlook);
      return { ...row, ...preferenceOf(r, review?.data.model), moves: own && movesText(own, call.now()) };
    });
    const restless = resources.filter((r) => isRestless(movesOf(r)));
    const returning = resources.filter((r) => movesOf(r) !== undefined && r.preferred !== undefined && r.failback === true);
    const managers = status === undefined ? [] : status.managers.map((m) => managerRow(m, status, call.now()));
    const unseen = (status?.resources ?? []).filter((r) => r.node !== undefined && nameKnown(r, inventory.data) === false);
    const ailing = (inventory.data?.guests ?? []).filter(({ vmid }) =>
      resources.some((r) => r.vmid === vmid && r.problem !== undefined),
    );
    const suspects = [...managers, ...resources].flatMap(({ node, problem }) => (problem === undefined ? [] : (node ?? [])));
    const [causes, journal] =
      inventory.data !== undefined && status !== undefined && hasHaProblem(status, resources, managers)
        ? await Promise.all([readHaCauses(call, inventory.data, ailing), readHaLines(call, inventory.data, suspects)])
        : [NOT_ASKED, NOT_ASKED];
    const fencings =
      inventory.data && isUsed && inventory.data.nodes.length > 1
        ? await readRecentFencings(call, inventory.data, status?.managers ?? [])
        : NOT_ASKED;
    const [newest = [], ...earlier] = (fencings.data ?? [])
      .toReversed()
      .map((one) => fencingClauses(one, ailing, review?.data.model, call.now()));
    const { services = [], examined } = causes.data ?? {};
    const fault = examined && urgentFault(examined);
    const unmoved = review === undefined ? [] : unmovedOf(review.data);
    // A fencing's clause names what led up to it.
    const ledToFencing = (time: number) => fencings.data?.some((one) => one.from - MINUTE <= time && time <= one.time) === true;
    const reasons = (journal.data ?? []).filter(({ group }) => !ledToFencing(group.first));
    const clauses = [
      ...faultClauses(status, resources, managers, rules),
      ...services.map(({ service, state }) => `service ${service} ${state}`),
      ...(examined === undefined || services.length > 0 ? [] : findingClauses(fault, examined).slice(-1)),
      ...newest,
      ...reasonClause(reasons, ailing, call.now()),
      ...maintenanceClause(review?.data.model.ha?.resting, resources),
      ...unmovedClauses(unmoved),
      ...(restless.length === 0 ? [] : [`the last day saw repeated migrations of ${sids(restless)}`]),
    ].map(capitalise);
    const risks = outlook?.clauses.map(capitalise) ?? [];
    const isCrowded = clauses.length >= MAX_LEADING;
    const offline =
      inventory.data === undefined ? NO_GAPS : offlineGaps(inventory.data, new Set(resources.map((r) => r.node ?? '')));
    const steps = [
      ...services.slice(0, 1).map(({ node, service }) => serviceStep(node, service)),
      ...findingSteps(fault, 'get_ha_status'),
    ];
    const toGuest = ailing
      .slice(0, 1)
      .map(({ vmid }) => suggestCall('get_guest', `vmid=${vmid} shows any failed tasks, and why they failed.`));
    const toObstacles = unmoved
      .filter(({ byRule }) => byRule === undefined)
      .slice(0, 1)
      .map(({ guest }) => suggestCall('get_guest', `vmid=${guest.vmid} sections=migration shows what can keep it from moving.`));
    const toFencing =
      newest.length === 0 ? [] : [suggestCall('get_incident_timeline', 'since=7d shows the fencing on all nodes.')];
    return {
      ...linesOf(status, resources, isCrowded ? clauses : [...clauses, ...risks], outlook !== undefined && unseen.length === 0),
      sections: {
        ha: {
          quorum: quorumText(status),
          fencing: status?.armedText ?? status?.armed,
          master: masterText(managers),
          placement: placementText(placement, rules),
          scheduler: moves.data?.scheduler,
        },
        resources:
          status === undefined || resources.length === 0
            ? undefined
            : {
                rows: resources,
                // Resources with problems first, then by vmid: vm:9 before vm:100.
                key: (row: ResourceRow) => [row.rank, Number(row.sid.split(':')[1]) || 0, row.sid],
              },
        depends_on: nonEmpty([
          ...services.map(({ service, state }) => ({ what: `service ${service}`, current_state: state })),
          ...((examined && faultRows(examined)) ?? []),
        ]),
        journal: pickedText(journal.data ?? [], call.now()),
        managers: nonEmpty(managers),
        rules: rules === undefined || rules.length === 0 ? undefined : [...rules].sort(errorsFirst).map(ruleRow),
        groups:
          groups === undefined || groups.length === 0
            ? undefined
            : groups.map((g) => ({
                ...g,
                failback: !g.noFailback,
              })),
      },
      gaps: mergeGaps(ha, inventory, review ?? NO_GAPS, moves, causes, journal, fencings, offline),
      notes: [
        ...(isCrowded && risks.length > 0 ? [sentences(risks)] : []),
        ...earlier.slice(0, MAX_EARLIER).map((clauses) => `Earlier, ${clauses.join('; ')}.`),
        ...(unseen.length === 0 ? [] : [`The token can't see these guests, so their names are missing: ${sids(unseen)}.`]),
        ...(returning.length === 0
          ? []
          : [`With failback on, HA moves ${sids(returning)} back to a preferred node whenever one is available.`]),
        ...(services.some(({ service }) => HA_SERVICES.has(service)) ? [WATCHDOG_NOTE] : []),
      ],
      next: [...(steps.length > 0 ? steps : toGuest), ...toObstacles, ...toFencing],
    };
  },
});

/** Maintenance mode outlasts reboots, so it is easily forgotten. */
function maintenanceClause(
  resting: ReadonlySet<string> = new Set(),
  resources: readonly (HaResource & { readonly preferred?: readonly string[] })[],
): readonly string[] {
  if (resting.size === 0) return [];
  const isResting = (node: string): boolean => resting.has(node);
  const displaced = resources.filter(
    ({ node = '', preferred = [] }) => !isResting(node) && preferred.length > 0 && preferred.every(isResting),
  );
  const effect = displaced.length === 0 ? '' : `, which keeps ${sids(displaced)} from a preferred node`;
  return [`maintenance mode is on for ${shortList([...resting])}${effect}`];
}

function unmovedClauses(unmoved: readonly Unmoved[]): readonly string[] {
  if (unmoved.length === 0) return [];
  const nodes = [...new Set(unmoved.map(({ guest }) => guest.node))];
  const ruled = unmoved.find(({ byRule }) => byRule !== undefined);
  return [
    `HA hasn't moved ${shortList(unmoved.map(({ guest }) => guest.vmid))} off ${inSentence(nodes)}`,
    ...(ruled === undefined ? [] : [`${ruled.guest.vmid} has nowhere to go: ${ruled.byRule}`]),
  ];
}

const WATCHDOG_NOTE =
  "HA's services need watchdog-mux, whose state the API doesn't report: systemctl status watchdog-mux shows it on the node.";

function hasHaProblem(
  { quorate }: HaStatus,
  resources: readonly ResourceRow[],
  managers: readonly ReturnType<typeof managerRow>[],
): boolean {
  if (!resources.some(({ state }) => isManaged(state))) return false;
  const hasMaster = managers.some(({ role }) => role === 'master');
  return quorate === false || !hasMaster || [...resources, ...managers].some(({ problem }) => problem !== undefined);
}

function nameKnown(resource: HaResource, inventory: Inventory | undefined): boolean | undefined {
  if (inventory === undefined || resource.vmid === undefined) return undefined;
  return inventory.guests.some((g) => g.vmid === resource.vmid);
}

function sids(resources: readonly HaResource[]): string {
  return shortList(
    resources.map((r) => r.sid),
    8,
  );
}

type ResourceRow = ReturnType<typeof resourceRow>;

function resourceRow(
  resource: HaResource,
  { rules, groups }: HaOverview,
  inventory: Inventory | undefined,
  outlook: HaOutlook | undefined,
) {
  const guest = inventory?.guests.find((g) => g.vmid === resource.vmid);
  const problem = resourceProblem(resource, inventory);
  const hindrance = outlook?.hindrances.get(resource.vmid);
  const named = (rules ?? []).filter((r) => ruleStatus(r) === 'enabled' && r.resources.includes(resource.sid));
  // After HA groups have been migrated to rules, a resource still refers to its old group, but that setting has no effect.
  const group = groups !== undefined && resource.group !== undefined ? [resource.group] : [];
  return {
    ...resource,
    guest: guest?.name,
    problem,
    if_node_fails: hindrance,
    placement: [...group, ...named.map((r) => r.rule)],
    max_restart: resource.maxRestart,
    max_relocate: resource.maxRelocate,
    rank: problem !== undefined ? 0 : hindrance !== undefined ? 1 : 2,
  };
}

/** Nothing if its rule or group likes all nodes alike. */
function preferenceOf(resource: HaResource, model: Model | undefined): { preferred?: readonly string[]; failback?: boolean } {
  const rule = model?.ha?.constraints?.get(resource.sid)?.nodeRule;
  if (model === undefined || rule === undefined) return {};
  const nodes = model.facts.inventory.nodes.map(({ node }) => node);
  const preferred = preferredNodes(rule, nodes);
  return preferred.length === nodes.length ? {} : { preferred, failback: failsBack(rule, resource) };
}

/** Describes what is wrong with a resource, or returns undefined if it is fine. */
function resourceProblem(resource: HaResource, inventory: Inventory | undefined): string | undefined {
  const { state, requested, node } = resource;
  if (state === 'error') return 'in error state: HA ignores it until you set its state to "disabled" and then back to "started"';
  if (state === 'fence') return 'its node is being fenced';
  if (state === 'recovery') return 'waiting for a node to recover to';
  if (state === 'freeze' || state === 'ignore') return `state ${state}: HA leaves the guest as it is, and won't recover it`;
  if (node === undefined) return 'no such guest';
  const where = inventory?.nodes.find((n) => n.node === node);
  if (where !== undefined && where.status !== 'online') return `node ${where.status}`;
  if (state === 'ignored' || (requested !== undefined && REQUESTED_DOWN.has(requested))) return undefined;
  // The HA state can differ from the guest's actual state, e.g. if the guest was shut down manually or is still starting.
  const guest = inventory?.guests.find((g) => g.vmid === resource.vmid);
  if (state === 'started' && guest !== undefined && !['running', 'unknown'].includes(guest.status))
    return `guest is ${guest.status}`;
  if (state !== 'started' && requested === 'started') return `not started yet (${state})`;
  return undefined;
}

function managerRow(manager: HaManager, status: HaStatus, nowMs: number) {
  const age = heartbeatAge(manager, status, nowMs);
  const silent = silentFor(manager, status, nowMs);
  return {
    ...manager,
    heartbeat_age: age,
    problem:
      age === undefined
        ? 'no heartbeat recorded'
        : silent === undefined
          ? undefined
          : `no heartbeat for ${formatDuration(silent)}`,
  };
}

function ruleRow(rule: HaRule) {
  const problem = isUnknownRule(rule) ? unknownRuleText(rule) : nonEmpty(rule.errors)?.join('; ');
  if (rule.type !== 'node-affinity') return { ...rule, problem };
  return { ...rule, problem, nodes: nonEmpty(rule.nodes), affinity: rule.isNegative ? 'avoid nodes' : undefined };
}

/** Sorts rules with errors first and disabled rules last. */
function errorsFirst(a: HaRule, b: HaRule): number {
  const rank = (rule: HaRule) => (rule.errors.length > 0 ? 0 : rule.enabled ? 1 : 2);
  return rank(a) - rank(b) || byText(a.rule, b.rule);
}

function quorumText(status: HaStatus | undefined): string | undefined {
  if (status?.quorate === undefined) return status?.quorumText;
  return status.quorate ? 'yes' : `NO: ${status.quorumText ?? 'the cluster has no quorum'}`;
}

function masterText(managers: readonly ReturnType<typeof managerRow>[]): string | undefined {
  const master = managers.find((m) => m.role === 'master');
  if (master === undefined) return undefined;
  return `${master.node} (${master.problem ?? master.status})`;
}

function placementText(placement: HaOverview['placement'], rules: readonly HaRule[] | undefined): string | undefined {
  if (placement === 'migrated') return 'rules (groups were migrated to rules)';
  if (placement === 'groups') return rules === undefined ? 'groups' : 'groups (not migrated to rules yet)';
  return placement === 'rules' ? 'rules' : undefined;
}

const STATE_CLAUSES: ReadonlyMap<string, (sids: string) => string> = new Map([
  ['error', (sids) => `HA has given up on ${sids} (error state)`],
  ['fence', (sids) => `HA is fencing the node of ${sids}`],
  ['freeze', (sids) => `HA has frozen ${sids}`],
]);

/** What is wrong now, worst first. */
function faultClauses(
  status: HaStatus | undefined,
  resources: readonly ResourceRow[],
  managers: readonly ReturnType<typeof managerRow>[],
  rules: readonly HaRule[] = [],
): readonly string[] {
  const quorum = status?.quorate === false ? ['the cluster has no quorum'] : [];
  if (!resources.some(({ state }) => isManaged(state))) return quorum;
  const silent = managers.flatMap(({ role, node, problem }) =>
    problem === undefined ? [] : `the ${role === 'lrm' ? 'LRM' : role} on ${node}`,
  );
  const faulty = resources.filter(({ problem }) => problem !== undefined);
  const byState = groupBy(faulty, ({ state = '', problem }) => (STATE_CLAUSES.has(state) ? state : problem));
  const broken = rules.filter((rule) => ruleStatus(rule) === 'ignored').length;
  return [
    ...quorum,
    ...(status?.armed?.startsWith('disarm') === true ? ['HA is disarmed and recovers nothing'] : []),
    ...(status === undefined || managers.some(({ role }) => role === 'master') ? [] : ['HA has no master']),
    ...(silent.length === 0 ? [] : [`there is no heartbeat from ${inSentence(silent, 'or')}`]),
    ...[...byState].map(
      ([key = '', same]) => STATE_CLAUSES.get(key)?.(sids(same)) ?? `HA has a problem with ${sids(same)}: ${key}`,
    ),
    ...(broken === 0 ? [] : [`HA ignores ${counted(broken, 'rule')} because of errors`]),
  ];
}

/** @param isReviewed whether the recovery of every guest was checked */
function linesOf(status: HaStatus | undefined, resources: readonly ResourceRow[], news: readonly string[], isReviewed: boolean) {
  if (status === undefined) return firstLines(["HA's current state could not be read, only its configuration", ...news]);
  const managed = resources.filter((r) => isManaged(r.state)).length;
  const ignored = resources.length === managed ? '' : ` and ${resources.length - managed} ignored`;
  if (managed === 0) return firstLines([`HA is not in use: no guest is managed${ignored}`, ...news]);
  const state = resources.some(({ problem }) => problem !== undefined) ? '' : ', all in their requested state';
  const healthy = `HA is working, ${isReviewed ? 'and nothing was found that would hinder a failover' : "but failover wasn't checked for every guest"}`;
  return firstLines(
    news.length === 0 ? [healthy] : news,
    `${counted(managed, 'managed resource')}${ignored}${state}`,
    status.quorate && 'Quorum is OK',
  );
}
