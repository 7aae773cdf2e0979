/** Which OSDs each CRUSH rule can choose, from the map as `crushtool` prints it. */

export interface CrushRule {
  readonly osds: readonly number[];
  /** What it spreads the copies over first, such as `host` or `osd`. */
  readonly domain: string | undefined;
}

export function parseCrushRules(text: string): ReadonlyMap<string, CrushRule> {
  const devices = [...text.matchAll(/^device (\d+) (\S+)(?: class (\S+))?/gm)];
  const blocks = [...text.matchAll(/^(\w+) (\S+) \{$([^{}]*)^\}/gm)].map(([, type, name = '', body = '']) => ({
    type,
    name,
    body,
  }));
  const buckets = new Map(blocks.filter(({ type }) => type !== 'rule').map(({ name, body }) => [name, body]));

  function osdsIn(root: string, wanted: string | undefined): readonly number[] {
    const reached = new Set([root]);
    // A set's iterator also visits what is added meanwhile.
    for (const name of reached)
      for (const [, item = ''] of (buckets.get(name) ?? '').matchAll(/\bitem (\S+)/g)) reached.add(item);
    const chosen = devices.filter(([, , name = '', own]) => reached.has(name) && (wanted === undefined || wanted === own));
    return chosen.map(([, id]) => Number(id));
  }

  function ruleIn(body: string): CrushRule {
    const takes = [...body.matchAll(/\bstep take (\S+)(?: class (\S+))?/g)];
    const osds = takes.flatMap(([, root = '', wanted]) => osdsIn(root, wanted));
    return { osds, domain: /\bstep choose.* type (\S+)/.exec(body)?.[1] };
  }

  return new Map(blocks.filter(({ type }) => type === 'rule').map(({ name, body }) => [name, ruleIn(body)]));
}
