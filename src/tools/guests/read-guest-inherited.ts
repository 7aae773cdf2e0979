/** The settings of a guest's node, storages and datacenter that apply to it. */

import { attempt, attemptReading } from '../../api/attempt.ts';
import { hiddenAs } from '../../api/make-gaps.ts';
import { gather, NOT_ASKED, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { type FirewallOptions, levelEnabled, readFirewallOptions } from '../../pve/firewall/read-rules.ts';
import { inheritedDnsKeys } from '../../pve/guests/config-defaults.ts';
import { isManaged } from '../../pve/inventory/guest-state.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { readDatacenterOptions } from '../../pve/maintenance/read-cluster-config.ts';
import { type NodeNetwork, readNodeNetwork } from '../../pve/nodes/read-node-network.ts';
import { type Dns, readDns } from '../../pve/nodes/read-node-status.ts';
import { readStorageDefinitions, type StorageDefinition } from '../../pve/storage/read-storage.ts';
import { recentTasks } from '../../pve/tasks/read-guest-tasks.ts';
import { isTaskType } from '../../pve/tasks/task-types.ts';
import { type GuestDetails, type GuestQuestion, type GuestSection, wantsGuestSection } from './read-guest-details.ts';

/** A field is undefined if it doesn't apply to the guest, or couldn't be read. */
export interface Inherited {
  readonly dns: Dns | undefined;
  readonly network: NodeNetwork | undefined;
  readonly definitions: readonly StorageDefinition[] | undefined;
  readonly firewall: FirewallOptions | undefined;
  /** The datacenter's options that bear on it, as `key (value) from the datacenter`. */
  readonly ofDatacenter: readonly string[];
}

/** Source: GET /nodes/{node}/dns, /nodes/{node}/network, /storage, /cluster/firewall/options, /cluster/options. */
export async function readInherited(call: Call, question: GuestQuestion): Promise<Reading<Inherited>> {
  const { guest, details, isBrief } = question;
  const wants = (section: GuestSection): boolean => wantsGuestSection(question, section) && !isBrief;
  const { node } = guest;
  const { config } = details;
  // DNS and the datacenter's options appear in the guest's main record, which comes with the section `agent`.
  const inheritsDns = wants('agent') && config !== undefined && inheritedDnsKeys(config).length > 0;
  const hasBridge = wants('network') && config?.nics.some(({ bridge }) => bridge !== undefined) === true;
  const hasFirewallOn = details.firewall !== undefined && levelEnabled('guest', details.firewall);
  const optionKeys = wants('agent') ? relevantDatacenterKeys(guest, details, call.now() / 1000) : [];
  const hiddenLabel = 'settings that it inherits';
  const { data, ...gaps } = await gather({
    dns: hiddenAs(hiddenLabel, inheritsDns ? attempt({ node }, () => readDns(call, node)) : NOT_ASKED),
    firewall: hiddenAs(
      hiddenLabel,
      hasFirewallOn ? attempt({}, () => readFirewallOptions(call, { scope: 'cluster' })) : NOT_ASKED,
    ),
    network: hasBridge ? attemptReading(() => readNodeNetwork(call, node), { node }) : NOT_ASKED,
    definitions: wants('disks') && config !== undefined ? attemptReading(() => readStorageDefinitions(call)) : NOT_ASKED,
    options: optionKeys.length > 0 ? attempt({}, () => readDatacenterOptions(call)) : NOT_ASKED,
  });
  const { options, ...settings } = data;
  const ofDatacenter = [...(options?.values ?? [])].flatMap(([key, value]) =>
    optionKeys.includes(key) ? [`${key} (${value}) from the datacenter`] : [],
  );
  return withGaps({ ...settings, ofDatacenter }, gaps);
}

/** Picks the datacenter options that bear on the guest's recent tasks and on its HA state. */
function relevantDatacenterKeys({ haState }: Guest, { tasks = [] }: GuestDetails, now: number): readonly string[] {
  const types = recentTasks(tasks, now).map(({ type }) => type);
  return [
    ...(types.some((type) => isTaskType({ type }, 'migrate', 'restore', 'clone', 'move-disk')) ? ['bwlimit'] : []),
    ...(types.some((type) => isTaskType({ type }, 'migrate', 'ha-migrate')) ? ['migration'] : []),
    // The option `ha` says what HA does with its guests when their node shuts down.
    ...(isManaged(haState) ? ['ha'] : []),
  ];
}
