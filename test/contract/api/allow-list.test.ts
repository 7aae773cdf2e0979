/**
 * T1, T29 (test/field-faults.md): checks the allow-list against the API schema of every supported release. Each endpoint's minimum
 * version, query keys and required privilege must match the API. Endpoints that must never be called (GETs that have side effects,
 * return secrets or make outbound requests) must not be listed.
 */
import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import type { QuerySpec } from '../../../src/api/allow-list.ts';
import {
  type EndpointPath,
  type EndpointSpec,
  endpointSpec,
  endpoints,
  isEndpoint,
  isRelayed,
  type Need,
} from '../../../src/pve/api/endpoints.ts';
import { checkSegment } from '../../../src/pve/api/segments.ts';
import { loadRecordings } from '../../recorded/recording-set.ts';
import { clusterTools } from '../../support/cluster-tools.ts';
import { readsOf } from '../../support/tool-reads.ts';
import { endpointsOf, pathParamNames, RELEASES } from './facts.ts';

const paths: EndpointPath[] = Object.keys(endpoints).filter(isEndpoint);
const rank = (release: string): number => {
  const [major = 0, minor = 0, patch = 0] = release.split('.').map(Number);
  return (major * 1000 + minor) * 1000 + patch;
};
const has = (since: string | undefined, release: string): boolean => since === undefined || rank(release) >= rank(since);

describe('T1 the allow-list matches the API', () => {
  it('every endpoint exists in exactly the releases that its `since` implies', () => {
    const wrong = paths.flatMap((path) =>
      RELEASES.filter(
        (release) => endpointsOf(release).has(path) !== has(endpointSpec(path).since ?? endpointSpec(path).sinceOnNode, release),
      ).map((release) => `${path}: ${endpointsOf(release).has(path) ? 'is' : 'is not'} in ${release}`),
    );
    expect(wrong).toEqual([]);
  });

  it('an endpoint is declared as proxied if and only if the API proxies it to another node', () => {
    const wrong = paths.filter(
      (path) => isRelayed(path) !== RELEASES.some((release) => endpointsOf(release).get(path)?.proxyto !== undefined),
    );
    expect(wrong).toEqual([]);
  });

  it('every query key has the declared type and exists in exactly the declared releases', () => {
    // The journal's reader gates these by the release of the node that it asks, which can differ from the entry node's.
    const gatedByReader = ['structured', 'priority', 'kernel'].map((key) => `/nodes/{node}/journal?${key}`);
    const wrong: string[] = [];
    for (const path of paths) {
      for (const [key, spec] of Object.entries<QuerySpec>(endpointSpec(path).query ?? {})) {
        const { type, since } =
          typeof spec === 'object' && 'since' in spec
            ? spec
            : { type: spec, since: gatedByReader.includes(`${path}?${key}`) ? '9.2' : undefined };
        for (const release of RELEASES) {
          const facts = endpointsOf(release).get(path);
          if (facts === undefined) continue;
          const param = facts.params[key];
          if ((param !== undefined) !== has(since, release))
            wrong.push(`${path}?${key}: ${param ? 'is' : 'is not'} in ${release}`);
          else if (param !== undefined && typeName(type) !== typeName(param.enum ?? FACT_TYPES[param.type]))
            wrong.push(`${path}?${key}: ${JSON.stringify(type)}, but ${param.type} ${param.enum?.join('|') ?? ''} in ${release}`);
        }
        const newest = endpointsOf('9.2.11').get(path)?.params[key]?.enum;
        if (Array.isArray(type) && newest !== undefined)
          for (const value of type) if (!newest.includes(value)) wrong.push(`${path}?${key}=${value} is not known`);
      }
    }
    expect(wrong).toEqual([]);
  });

  it('has every required query key', () => {
    const wrong = paths.flatMap((path) =>
      Object.entries(endpointsOf('9.2.11').get(path)?.params ?? {}).flatMap(([key, { optional }]) =>
        optional === 1 || pathParamNames(path).includes(key) || Object.hasOwn(endpointSpec(path).query ?? {}, key)
          ? []
          : [`${path}?${key}`],
      ),
    );
    expect(wrong).toEqual([]);
  });

  it('T4 every path parameter has a strict pattern', () => {
    for (const path of paths)
      for (const name of pathParamNames(path))
        for (const trick of ['..', '.', 'a/b', 'a%2fb', 'a;b', 'a?b', 'a#b', 'a\nb', 'a\\b', '', ' ', 'a b', 'ä'])
          expect(() => checkSegment(name, trick), `${path} {${name}} ${JSON.stringify(trick)}`).toThrow();
  });
});

const FACT_TYPES = { integer: 'int', number: 'int', boolean: 'bool', string: 'text' } as const;
/** Treat enums and strings as the same type, because the allow-list and the API schema may differ on this. */
function typeName(type: unknown): string {
  return typeof type === 'string' && type !== 'text' ? type : 'text';
}

/**
 * Endpoints that must never be called: consoles, guest file access, outbound requests, images, responses full of secrets and so on.
 */
const BLOCKED = [
  /websocket$/,
  /\/agent\/(?:file-read|exec-status|exec|file-write|get-memory-block)/,
  /\/scan(?:\/|$)/,
  /query-url-metadata|query-oci-repo-tags/,
  /\/acme\/(?:tos|meta)/,
  /\/apt\/changelog/,
  /\/report$/,
  /file-restore/,
  /import-metadata/,
  /extractconfig/,
  /\/rrd$/,
  /\/snapshot\/\{snapname\}\/config/,
  /\/cluster\/config\/join/,
  /\/(?:qemu|lxc)\/\{vmid\}\/migrate$/,
  /\/sdn\/dry-run/,
  /\/access\/ticket/,
  /\/access\/users\/\{userid\}\/(?:token|tfa|unlock)/,
  /\/storage\/\{storage\}$/,
  /\/content\/\{volume\}/,
];

describe('endpoints that must never be requested', () => {
  it('include unused endpoints, so every allow-listed endpoint is read by a tool', () => {
    const read = new Set<string>(['/version', ...clusterTools.flatMap(readsOf)]);
    const advice = 'read these endpoints in a tool or a fact and run npm run renew, or remove them from src/pve/api/endpoints.ts';
    expect(
      paths.filter((path) => !read.has(path)),
      advice,
    ).toEqual([]);
  });

  it('are not on the allow-list', () => {
    expect(paths.filter((path) => BLOCKED.some((pattern) => pattern.test(path)))).toEqual([]);
  });

  it('exist (a misspelt pattern would block nothing)', () => {
    const known = RELEASES.flatMap((release) => [...endpointsOf(release).keys()]);
    const idle = BLOCKED.filter((pattern) => !known.some((path) => pattern.test(path))).map(String);
    expect(idle).toEqual([]);
  });
});

describe("T29 the declared privileges match the API's requirements", () => {
  const wanted = paths.flatMap((path) => RELEASES.filter((r) => endpointsOf(r).has(path)).map((release) => ({ path, release })));

  it('an endpoint is declared as open to all users if and only if the API agrees', () => {
    const wrong = wanted.flatMap(({ path, release }) => {
      const permissions = permissionsOf(path, release);
      if (permissions === undefined) return [`${path}: only root@pam itself may ask in ${release}`];
      const open = permissions.user === 'all' || permissions.user === 'world' || holds(permissions.check, () => new Set());
      return open === (needOf(path, release) === 'any-user')
        ? []
        : [`${path}: ${open ? 'is' : 'is not'} open to all in ${release}`];
    });
    // These still need privileges, but check them in their handlers.
    expect(wrong).toEqual([
      '/nodes/{node}/storage/{storage}/prunebackups: is open to all in 9.3',
      '/nodes/{node}/hardware/pci/{pci-id-or-mapping}/mdev: is open to all in 9.3',
    ]);
  });

  it('the declared privileges are sufficient', () => {
    const wrong = wanted.flatMap(({ path, release }) => {
      const need = needOf(path, release);
      const check = permissionsOf(path, release)?.check;
      if (need === 'any-user' || check === undefined) return [];
      return waysToHold(need).flatMap((privileges) => {
        const granted = new Set(privileges);
        const allowed = holds(check, (at) => (isAtOrBelow(at, need.on) ? granted : new Set()));
        return allowed
          ? []
          : [`${path} in ${release}: ${privileges.join(' and ')} on ${need.on} is not what ${JSON.stringify(check)} asks`];
      });
    });
    expect(wrong).toEqual([]);
  });

  it('an endpoint that is open to all users but can still return 403 declares the privilege it needs', () => {
    const refused = loadRecordings('noacl').all.filter((r) => r.status === 403);
    const open = paths.filter((path) => endpointSpec(path).needs === 'any-user');
    const refusing = open.filter((path) => {
      const form = new RegExp(`^${path.replace(/\{\w+\}/g, '[^/]+')}$`);
      return refused.some((r) => form.test(r.path));
    });
    expect(refusing.length).toBeGreaterThan(5);
    expect(refusing.filter((path) => endpointSpec(path).rows?.endsWith(', otherwise refused') !== true)).toEqual([]);
  });
});

const Permissions = z.object({ user: z.string().optional(), check: z.array(z.unknown()).optional() });

function permissionsOf(path: EndpointPath, release: (typeof RELEASES)[number]) {
  const permissions = endpointsOf(release).get(path)?.permissions;
  return permissions === undefined ? undefined : Permissions.parse(permissions);
}

function needOf(path: EndpointPath, release: string): EndpointSpec['needs'] {
  const spec = endpointSpec(path);
  return spec.needsBefore === undefined || has(spec.needsBefore.release, release) ? spec.needs : spec.needsBefore;
}

function waysToHold(need: Need): (readonly string[])[] {
  return [...(need.any ?? []).map((privilege) => [privilege]), ...(need.all === undefined ? [] : [need.all])];
}

/** Whether `path` is `above` or one of its descendants. */
function isAtOrBelow(path: string, above: string): boolean {
  return above === '/' || path === above || path.startsWith(`${above}/`);
}

/** Evaluates a permission expression from the schema, leaving paths as templates. */
function holds(expression: unknown, at: (path: string) => ReadonlySet<string>): boolean {
  if (!Array.isArray(expression)) throw new Error(`not an expression: ${JSON.stringify(expression)}`);
  const [kind, ...rest]: unknown[] = expression;
  if (kind === 'and') return rest.every((inner) => holds(inner, at));
  if (kind === 'or') return rest.some((inner) => holds(inner, at));
  if (kind === 'userid-group')
    return z
      .array(z.string())
      .parse(rest[0])
      .some((privilege) => at('/access/groups').has(privilege));
  if (kind === 'perm') {
    const [path, privileges, ...options] = rest;
    // This privilege is only required when a particular parameter is sent. That case is tested with the code that sends the
    // request.
    if (options.includes('require_param')) return true;
    const held = at(z.string().parse(path));
    const list = z.array(z.string()).parse(privileges);
    return options.includes('any') ? list.some((p) => held.has(p)) : list.every((p) => held.has(p));
  }
  throw new Error(`unknown expression ${JSON.stringify(expression)}`);
}
