/** Prints the CPU time, in milliseconds, of predicting the loss of each of 32 nodes once the facts are read. */
import { describeLoss } from '../../src/models/placement/loss-text.ts';
import { buildPlacementModel } from '../../src/models/placement/model.ts';
import { predictNodeLoss } from '../../src/models/placement/node-loss.ts';
import { modelFrom, nodeRule, resourceRule, type SmallGuest } from '../../test/support/small-cluster.ts';

const NODES = Array.from({ length: 32 }, (_, i) => `n${i + 1}`);
/** The number of guests, and the share of them that HA manages. */
const [count = 0, share = 1] = process.argv.slice(2).map(Number);
const vmids = Array.from({ length: count }, (_, i) => 100 + i);

/** A guest under HA is the costly case, because it is judged on all the nodes that HA may choose. */
function guestOf(vmid: number): SmallGuest {
  const replicated = { config: { scsi0: `tank:vm-${vmid}-disk-0` }, replicas: { [NODES[(vmid + 1) % 32] ?? '']: {} } };
  const tagged = { config: { net0: `virtio=BC:24:11:00:00:01,bridge=vmbr0,tag=${10 + (vmid % 50)}` } };
  return {
    node: NODES[vmid % 32] ?? '',
    ...(vmid % 100 < share * 100 && { ha: 'started' }),
    ...(vmid % 10 === 0 ? replicated : tagged),
  };
}

const { facts } = modelFrom({
  nodes: Object.fromEntries(NODES.map((node, i) => [node, { vmbr0: { bridge_vids: `2-${100 + i}` } }])),
  guests: Object.fromEntries(vmids.map((vmid) => [vmid, guestOf(vmid)])),
  rules: vmids.flatMap((vmid) => [
    ...(vmid % 20 === 1 ? [resourceRule('negative', `vm:${vmid},vm:${vmid + 1},vm:${vmid + 2}`)] : []),
    ...(vmid % 20 === 5 ? [nodeRule(`vm:${vmid}`, 'n1:2,n2:2,n3:1')] : []),
  ]),
});

// Don't count collecting what building the facts left behind.
globalThis.gc?.();
const before = process.cpuUsage();
const model = buildPlacementModel(facts);
for (const node of NODES) describeLoss(predictNodeLoss(model, node));
const { user, system } = process.cpuUsage(before);
console.log((user + system) / 1000);
