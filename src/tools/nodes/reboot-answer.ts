/** The section `reboot` of get_node_status. */

import { bool, int, list, record, table, text, whole } from '../../answer/spec.ts';
import { counted, shortList } from '../../answer/units.ts';
import { fanOut } from '../../api/fan-out.ts';
import { propertiesOf } from '../../api/lenient.ts';
import { attempt, type Reading, withGaps } from '../../api/reading.ts';
import type { Found } from '../../findings/check.ts';
import { readWriteStops } from '../../health/subject/examine-storages.ts';
import { judgeTargets, storagesUsedBy } from '../../health/subject/judge-targets.ts';
import { describeLostStorages, describeQuorumLoss, describeStall } from '../../models/placement/loss-text.ts';
import { unseenServersNote } from '../../models/placement/lost-storages.ts';
import { configuredGuests, memoryNote } from '../../models/placement/model.ts';
import { type BootChecks, byCheckAndObject } from '../../models/placement/next-boot.ts';
import { readPlacementOf } from '../../models/placement/read-placement.ts';
import { readMissingImages } from '../../models/placement/read-start-facts.ts';
import {
  ACTIONS,
  type Action,
  guestsWithDisksOn,
  type Reboot,
  rebootOf,
  type ShutdownPolicy,
  type Step,
} from '../../models/placement/reboot.ts';
import { detailsOf } from '../../models/placement/verdict.ts';
import type { Call } from '../../pve/api/call.ts';
import { holdsData } from '../../pve/ceph-map/ceph-map.ts';
import { readPending } from '../../pve/guests/read-pending.ts';
import { isActive } from '../../pve/inventory/guest-state.ts';
import { type Guest, guestCoverage, type Inventory } from '../../pve/inventory/read-inventory.ts';
import { readDatacenterOptions } from '../../pve/maintenance/read-cluster-config.ts';
import { readNodeNetwork } from '../../pve/nodes/read-node-network.ts';
import { mergeStorages, storagesOf } from '../../pve/storage/read-storage.ts';
import { STOP_WORDS, stopOf } from '../../pve/storage/write-stop.ts';
import { describeServer } from '../../pve/storage-map/map-text.ts';
import { readClusterTasks, type Task } from '../../pve/tasks/read-tasks.ts';
import { does } from '../../pve/tasks/task-types.ts';
import { nonEmpty } from '../../util/collections/non-empty.ts';

const POLICIES: Readonly<Record<ShutdownPolicy, string>> = {
  migrate: 'HA moves its guests away first, and the shutdown waits until all have left',
  failover: 'HA stops its guests, and restarts them elsewhere if the node is away for about two minutes',
  freeze: 'HA stops its guests, and starts them again when the node is back',
  conditional: 'on a reboot, HA stops its guests and starts them again when the node is back',
};

export const rebootOutput = {
  reboot: record({
    safe: text('yes, no or unknown; with yes, only guests of this node stop, and all come back'),
    quorum: text('without the node: kept, lost or unknown'),
    fenced: list('other nodes that would reset themselves'),
    ceph: text(),
    lost_storages: list('served by the node or one of its guests'),
    stalled_guests: list('on other nodes, with a disk on those storages'),
    shutdown_policy: text("HA's: migrate, failover, freeze or conditional"),
    aborted_tasks: list(),
    network_changes: bool("pending changes to the node's network, which the reboot applies"),
  }),
  reboot_guests: table({
    vmid: int(),
    name: text(),
    action: text(ACTIONS.join(', ')),
    to: text(),
    why: whole(text()),
    stays_off: whole(text("why it won't start again if it stays on this node")),
    pending: list('changes that its next start applies'),
  }),
  reboot_findings: table({ id: text(), what: text(), on: text(), evidence: text() }, 'what goes wrong when the node starts'),
};

export interface RebootReport extends Reboot {
  readonly tasks: readonly Task[];
  readonly hasNetworkChanges: boolean;
  /** As it is set. In maintenance mode, HA follows another. */
  readonly setPolicy: ShutdownPolicy | undefined;
}

/**
 * Takes up to three requests for each guest of the node, and one for each snapshot.
 *
 * @param checks the findings of the health checks that matter at boot
 */
export async function readReboot(
  call: Call,
  inventory: Inventory,
  node: string,
  checks: Promise<Reading<BootChecks>>,
): Promise<Reading<RebootReport>> {
  const guests = inventory.guests.filter((guest) => guest.node === node && !guest.template);
  const running = guests.filter(isActive);
  const [placement, seen, options, pending, tasks, network, checked] = await Promise.all([
    readPlacementOf(call, inventory, node, inventory.nodes.length > 1 ? running : []),
    guestCoverage(call),
    attempt({}, () => readDatacenterOptions(call)),
    fanOut(
      call,
      running,
      ({ vmid }) => ({ node, vmid }),
      (guest) => readPending(call, guest),
    ),
    attempt({}, () => readClusterTasks(call)),
    attempt({ node }, () => readNodeNetwork(call, node)),
    checks,
  ]);
  const model = placement.data;
  const named = propertiesOf(options.data?.values.get('ha')).get('shutdown_policy');
  // The options leave the policy out for a token that can't see HA, and HA takes a policy that it doesn't know for the default.
  const policy = options.data === undefined || model.ha === undefined ? undefined : isPolicy(named) ? named : 'conditional';
  const changes = new Map(pending.results.map(({ item, data }) => [item.vmid, data.changes]));
  const images = await readMissingImages(call, inventory, configuredGuests(model, guests));
  const used = storagesUsedBy(model, running);
  const storages = storagesOf(node, mergeStorages(inventory, model.facts.storages ?? [])).filter((s) => used.includes(s.storage));
  const others = model.online.map((host) => host.node).filter((name) => name !== node);
  const [stops, judged] = await Promise.all([
    readWriteStops(call, inventory, { storages, node }),
    judgeTargets(call, model, running, others),
  ]);
  const writeStops = storages.flatMap((storage) => stopOf(storage, stops.data) ?? []);
  const report = {
    ...rebootOf({ model: judged.data, node, policy, pending: changes, lostImages: images.data, writeStops, ...checked.data }),
    tasks: tasks.data?.filter((task) => task.node === node && task.state === 'running' && !does(task, 'console')) ?? [],
    hasNetworkChanges: network.data?.data.pending !== undefined,
    setPolicy: policy,
  };
  return withGaps(report, placement, seen, options, pending.gaps, tasks, network, images, stops, judged, checked);
}

function isPolicy(name: string | undefined): name is ShutdownPolicy {
  return name !== undefined && Object.hasOwn(POLICIES, name);
}

function usesHa({ model, node }: Reboot): boolean {
  return [...(model.ha?.resources.values() ?? [])].some((resource) => resource.node === node);
}

export function rebootSections(reboot: RebootReport) {
  const { verdict, quorum, fenced, ceph, setPolicy, steps, tasks, hasNetworkChanges, lostStorages, stalled, findings } = reboot;
  return {
    reboot: {
      safe: verdict,
      quorum: quorum === 'not needed' ? undefined : quorum,
      fenced: nonEmpty(fenced),
      ceph: ceph && describeStall(ceph),
      lost_storages: nonEmpty(lostStorages.map((lost) => `${lost.storage}: ${describeServer(lost)}`)),
      stalled_guests: nonEmpty(stalled.map(({ vmid }) => String(vmid))),
      shutdown_policy: usesHa(reboot) ? setPolicy : undefined,
      aborted_tasks: tasks.length === 0 ? undefined : tasks.map(({ type, id = '' }) => `${type} ${id}`.trim()),
      network_changes: hasNetworkChanges || undefined,
    },
    reboot_guests:
      steps.length === 0
        ? undefined
        : steps.map((step) => ({
            ...step.guest,
            ...step,
            why: detailsOf(step.obstacles) || undefined,
            stays_off: step.staysOff,
            pending: step.changes.length === 0 ? undefined : step.changes.map(({ key }) => key),
          })),
    reboot_findings: nonEmpty(
      byCheckAndObject(findings).map(({ check: { id, what }, on, evidence }) => ({ id, what, on: on.name, evidence })),
    ),
  };
}

const ANSWERS = { yes: 'YES', no: 'NO', unknown: "CAN'T TELL" } as const;

/** Begins with the answer, then gives its reasons and what becomes of the guests. */
export function describeReboot(reboot: RebootReport): { answer: string; reasons: readonly string[] } {
  const { node, verdict, steps, tasks } = reboot;
  const hasDowntime = steps.some(stops) || tasks.length > 0;
  const answer = `${ANSWERS[verdict]}${verdict === 'yes' && hasDowntime ? ', with downtime' : ''}`;
  const reasons = [...dangersOf(reboot), ...effectsOf(reboot)];
  return { answer: `Reboot ${node}? ${answer}`, reasons: reasons.length === 0 ? ['no guest would stop'] : reasons };
}

function stops({ isHaActing, action }: Step): boolean {
  return !isHaActing && action !== 'starts at boot';
}

function vmidsOf(guests: readonly Guest[]): string {
  return shortList(guests.map(({ vmid }) => vmid));
}

/** The reasons for an answer other than yes. */
function dangersOf(reboot: Reboot): string[] {
  const { model, quorum, fenced, ceph, lostStorages, stalled, unread, steps, findings, policy } = reboot;
  const guestsThat = (applies: (step: Step) => boolean) => steps.filter(applies).map(({ guest }) => guest);
  const stuck = guestsThat(({ action }) => action === 'stop it first');
  const undecided = guestsThat(({ action, isHaActing }) => action === "can't tell" && isHaActing);
  const stayingOff = guestsThat(({ staysOff }) => staysOff !== undefined);
  const parts: string[] = [];
  if (quorum === 'lost') parts.push(describeQuorumLoss(fenced));
  if (quorum === 'unknown') parts.push("the cluster's votes are unknown");
  if (ceph !== undefined) parts.push(describeStall(ceph));
  if (stalled.length > 0) parts.push(`${describeLostStorages(lostStorages)}, stalling ${vmidsOf(stalled)} on other nodes`);
  if (stuck.length > 0) parts.push(`HA can't ${policy === 'migrate' ? 'move' : 'restart'} ${vmidsOf(stuck)} safely`);
  if (stayingOff.length > 0) parts.push(`${vmidsOf(stayingOff)} won't come back`);
  const harms = findings.filter(({ isHarmful }) => isHarmful);
  if (harms.length > 0) parts.push(`at boot: ${titlesOf(harms)}`);
  if (undecided.length > 0) parts.push(`unknown what HA does with ${vmidsOf(undecided)}`);
  if (unread.length > 0) parts.push(`${vmidsOf(unread)} not checked`);
  for (const { storage, extent } of reboot.writeStops)
    parts.push(`storage ${storage} ${STOP_WORDS[extent]}, so its guests may not come back`);
  if (reboot.isCutShort) parts.push('some checks for the next start are incomplete');
  if (!model.facts.allGuests) parts.push('some guests may be hidden');
  return parts;
}

function effectsOf({ steps, policy, tasks, lostStorages, stalled, findings }: RebootReport): string[] {
  const doing = (...actions: Action[]) => steps.filter(({ action }) => actions.includes(action)).map(({ guest }) => guest);
  const moved = doing('HA moves it', 'HA restarts it elsewhere').length;
  const movable = doing('migrate live', 'migrate offline').length;
  const stopping = steps.filter(stops).length;
  const starting = doing('starts at boot');
  const doubts = findings.filter(({ isHarmful }) => !isHarmful);
  const parts: string[] = [];
  if (moved > 0) parts.push(`HA ${policy === 'migrate' ? 'moves' : 'restarts'} ${counted(moved, 'guest')} elsewhere`);
  if (stopping > 0)
    parts.push(`${counted(stopping, 'guest')} would stop${movable === 0 ? '' : `, of which you can migrate ${movable} first`}`);
  if (lostStorages.length > 0 && stalled.length === 0) parts.push(describeLostStorages(lostStorages));
  if (starting.length > 0) parts.push(`${vmidsOf(starting)} (off now) would start`);
  if (tasks.length > 0) parts.push(`${counted(tasks.length, 'running task')} would be aborted`);
  if (doubts.length > 0) parts.push(`check first: ${titlesOf(doubts)}`);
  return parts;
}

function titlesOf(findings: readonly Found[]): string {
  return [...new Set(findings.map(({ check }) => check.what))].join(', ');
}

export function rebootNotes(reboot: RebootReport): readonly string[] {
  const { policy, model, node, steps, quorum, fenced } = reboot;
  const { ceph } = model.facts;
  const notes: string[] = [];
  if (quorum === 'lost' && fenced.length === 0)
    notes.push('Without quorum, the guests of other nodes keep running, but none can be started, changed or backed up.');
  if (fenced.length > 0)
    notes.push('A fenced node resets itself, which stops all its guests, including any that were moved there.');
  const reason = policy === reboot.setPolicy ? `Shutdown policy ${policy}` : 'Maintenance mode overrides the shutdown policy';
  if (policy !== undefined && usesHa(reboot)) notes.push(`${reason}: ${POLICIES[policy]}.`);
  const stuck = steps.find(({ action }) => action === 'stop it first')?.guest;
  if (stuck !== undefined) {
    const set = `ha-manager set ${stuck.type === 'lxc' ? 'ct' : 'vm'}:${stuck.vmid} --state`;
    notes.push(
      `To stop an HA guest first: \`${set} stopped\`. That shuts it down, and it stays off until you run \`${set} started\`.`,
    );
  }
  if (ceph !== 'absent' && ceph?.osds?.some((osd) => osd.host === node && holdsData(osd)) === true)
    notes.push(
      "The node has Ceph OSDs. Run `ceph osd set noout` before the reboot. Until you run `ceph osd unset noout`, Ceph won't replace the copies of any OSD that fails.",
    );
  notes.push(...bootOrderNotes(reboot));
  const unseen = unseenServersNote(model, node);
  if (unseen !== undefined) notes.push(unseen);
  if (steps.some(({ obstacles }) => obstacles.some(({ what }) => what === 'memory'))) notes.push(memoryNote(model));
  return notes;
}

function bootOrderNotes({ model, steps, lostStorages }: Reboot): readonly string[] {
  const staying = steps.filter(({ isHaActing }) => !isHaActing).map(({ guest }) => guest);
  return lostStorages.flatMap((lost) => {
    const users = guestsWithDisksOn(model, staying, [lost]).filter(({ vmid }) => vmid !== lost.guest?.vmid);
    if (lost.guest === undefined || users.length === 0) return [];
    return [
      `${vmidsOf(users)} can start only once guest ${lost.guest.vmid} serves ${lost.storage}: check the start order and delay.`,
    ];
  });
}
