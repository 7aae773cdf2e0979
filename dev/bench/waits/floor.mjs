/** The floor: the least wait for a call's requests. It ignores that some reads are only made on a condition. */
import { handshakeMs } from './link.mjs';

const AT_WORK_PER_NODE = 3;
const AT_WORK_PER_CLUSTER = 8;

const FROM_INVENTORY = /\{(node|vmid|storage|poolid)\}/;
const GUEST_OR_STORAGE = /\{(vmid|storage)\}/;
const FROM_ANOTHER_LIST = /\{(upid|name|volume|snapname|osdid|group|id|vnet|zone)\}|smart$|\/datastore\/./;

const sum = (numbers) => numbers.reduce((total, number) => total + number, 0);

/**
 * Returns how many round trips in sequence the data force before a request is answered: its own, one more if its path names
 * something from the inventory, and one more if it names something from another list. What the caller named needs no look-up, and a
 * warm server can guess the inventory.
 */
export function forcedTrips({ template = '', path }, args, isWarm) {
  const isInPath = (value) => value !== undefined && decodeURIComponent(path).includes(value);
  const isTaskGiven = isInPath(args.upid);
  const isNodeGiven = isTaskGiven || isInPath(args.node);
  const needsInventory = isNodeGiven ? GUEST_OR_STORAGE.test(template) : FROM_INVENTORY.test(template);
  const needsList = FROM_ANOTHER_LIST.test(template) && !isTaskGiven;
  return 1 + Number(needsInventory && !isWarm) + Number(needsList);
}

/** Returns the floor in milliseconds: one handshake, and then the tightest of four bounds. Each request has its `forced` trips. */
export function floorOf(requests, rtt) {
  if (requests.length === 0) return 0;
  const sharedBy = (workers, some) =>
    Math.min(...some.map(({ forced }) => forced)) * rtt + sum(some.map(({ workMs }) => workMs)) / workers;
  const nodes = [...new Set(requests.map(({ node }) => node))];
  const byNode = nodes.map((node) => requests.filter((request) => request.node === node));

  const eachRequest = requests.map(({ forced, workMs }) => forced * rtt + workMs);
  const eachNode = byNode.map((own) => sharedBy(AT_WORK_PER_NODE, own));
  // A node gets the requests that can hang one at a time.
  const inTurn = byNode.map((own) => sum(own.filter(({ canHang }) => canHang).map(({ workMs }) => rtt + workMs)));
  return handshakeMs(rtt) + Math.max(...eachRequest, ...eachNode, ...inTurn, sharedBy(AT_WORK_PER_CLUSTER, requests));
}
