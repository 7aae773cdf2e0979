/**
 * Parses Ceph's CRUSH map, as `crushtool` prints it, to find the OSDs (disks) that each rule can choose. The map is a tree
 * of buckets, such as racks and hosts, with the OSDs as its leaves.
 */

export interface CrushRule {
  /** The failure domain: the type of bucket over which the rule spreads copies, such as `rack`, `host` or `osd`. */
  readonly domain: string;
  /** Maps the id of each OSD that the rule can choose to the name of its failure domain, such as `pve1`. */
  readonly osds: ReadonlyMap<number, string>;
}

/** Matches `device 0 osd.0 class ssd`. */
const DEVICE = /^device (\d+) (\S+)(?: class (\S+))?/gm;
/** Matches a bucket, `host pve1 { … }`, or a rule, `rule fast { … }`. */
const BLOCK = /^(\w+) (\S+) \{$([^{}]*)^\}/gm;
/** Matches a child of a bucket: `item osd.0`. */
const ITEM = /\bitem (\S+)/g;
/** Matches a rule's starting point: `step take default class ssd`. */
const TAKE_STEP = /\bstep take (\S+)(?: class (\S+))?/g;
/** Matches `step chooseleaf firstn 0 type host`. */
const CHOOSE_STEP = /\bstep choose.* (-?\d+) type (\S+)/g;

interface Device {
  readonly id: number;
  readonly name: string;
  readonly deviceClass: string | undefined;
}

interface Block {
  readonly type: string | undefined;
  readonly name: string;
  readonly body: string;
}

/** Returns the rules by name. */
export function parseCrushRules(text: string): ReadonlyMap<string, CrushRule> {
  const devices = [...text.matchAll(DEVICE)].map(([, id, name = '', deviceClass]) => ({ id: Number(id), name, deviceClass }));
  const blocks = [...text.matchAll(BLOCK)].map(([, type, name = '', body = '']) => ({ type, name, body }));
  const buckets = new Map(blocks.filter(({ type }) => type !== 'rule').map((block) => [block.name, block]));
  const rules = blocks.filter(({ type }) => type === 'rule');
  return new Map(rules.map(({ name, body }) => [name, parseRule(body, buckets, devices)]));
}

function parseRule(body: string, buckets: ReadonlyMap<string, Block>, devices: readonly Device[]): CrushRule {
  const domain = findDomainType(body);
  const osds = new Map<number, string>();
  for (const [, root = '', wantedClass] of body.matchAll(TAKE_STEP)) {
    const domainByItem = mapItemsToDomains(root, domain, buckets);
    for (const { id, name, deviceClass } of devices) {
      const hasWantedClass = wantedClass === undefined || deviceClass === wantedClass;
      // An OSD outside any bucket of the domain's type is its own failure domain.
      if (hasWantedClass && domainByItem.has(name)) osds.set(id, domainByItem.get(name) ?? name);
    }
  }
  return { domain, osds };
}

/** Maps everything under `root` to the bucket of type `domainType` that contains it, or to undefined if none does. */
function mapItemsToDomains(
  root: string,
  domainType: string,
  buckets: ReadonlyMap<string, Block>,
): ReadonlyMap<string, string | undefined> {
  const domainByItem = new Map<string, string | undefined>([[root, undefined]]);
  // This walks the whole tree, because a map's iterator also visits the entries that are added meanwhile.
  for (const [name, enclosingDomain] of domainByItem) {
    const bucket = buckets.get(name);
    if (bucket === undefined) continue;
    const domain = bucket.type === domainType ? name : enclosingDomain;
    for (const [, item = ''] of bucket.body.matchAll(ITEM)) domainByItem.set(item, domain);
  }
  return domainByItem;
}

/** Returns the smallest type of bucket that a rule chooses several of, or else the type in its first step. */
function findDomainType(ruleBody: string): string {
  const steps = [...ruleBody.matchAll(CHOOSE_STEP)].map(([, count, type]) => ({ count, type }));
  const step = steps.findLast(({ count, type }) => count !== '1' && type !== 'osd') ?? steps[0];
  return step?.type ?? 'osd';
}
