/** Which OSDs each CRUSH rule can choose, from the map as `crushtool` prints it. */

export interface CrushRule {
  /** What it spreads the copies over, such as `rack`, `host` or `osd`. */
  readonly domain: string;
  /** Its OSDs, each with the name of its failure domain. */
  readonly osds: ReadonlyMap<number, string>;
}

export function parseCrushRules(text: string): ReadonlyMap<string, CrushRule> {
  const devices = [...text.matchAll(/^device (\d+) (\S+)(?: class (\S+))?/gm)];
  const blocks = [...text.matchAll(/^(\w+) (\S+) \{$([^{}]*)^\}/gm)].map(([, type, name = '', body = '']) => ({
    type,
    name,
    body,
  }));
  const buckets = new Map(blocks.filter(({ type }) => type !== 'rule').map((block) => [block.name, block]));

  function osdsIn(root: string, wanted: string | undefined, domain: string): readonly (readonly [number, string])[] {
    const reached = new Map<string, string | undefined>([[root, undefined]]);
    // A map's iterator also visits what is added meanwhile.
    for (const [name, above] of reached) {
      const { type, body = '' } = buckets.get(name) ?? {};
      for (const [, item = ''] of body.matchAll(/\bitem (\S+)/g)) reached.set(item, type === domain ? name : above);
    }
    const chosen = devices.filter(([, , name = '', own]) => reached.has(name) && (wanted === undefined || wanted === own));
    return chosen.map(([, id, name = '']) => [Number(id), reached.get(name) ?? name]);
  }

  function ruleIn(body: string): CrushRule {
    const domain = domainIn(body);
    const takes = [...body.matchAll(/\bstep take (\S+)(?: class (\S+))?/g)];
    return { domain, osds: new Map(takes.flatMap(([, root = '', wanted]) => osdsIn(root, wanted, domain))) };
  }

  return new Map(blocks.filter(({ type }) => type === 'rule').map(({ name, body }) => [name, ruleIn(body)]));
}

/** The smallest kind of bucket that a rule chooses several of. */
function domainIn(rule: string): string {
  const steps = [...rule.matchAll(/\bstep choose.* (-?\d+) type (\S+)/g)];
  const [, , domain = 'osd'] = steps.findLast(([, count, type]) => count !== '1' && type !== 'osd') ?? steps[0] ?? [];
  return domain;
}
