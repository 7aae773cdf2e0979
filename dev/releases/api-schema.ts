/** Compares Proxmox VE's API schema with the simulator's facts, or with an earlier schema. */

import { isRaw, type Raw, rawOf, rowsOf } from '../../src/api/lenient.ts';

/** Each path's methods, such as `GET`. */
type Schema = ReadonlyMap<string, Raw>;

export interface Difference {
  readonly path: string;
  readonly removed: readonly string[];
  readonly added: readonly string[];
}

/** What the facts keep of a parameter. */
const CONSTRAINTS = ['type', 'optional', 'format', 'pattern', 'enum', 'minimum', 'maximum', 'minLength', 'maxLength'];
const PROSE = new Set(['description', 'verbose_description', 'format_description', 'title', 'typetext', 'renderer']);
/** For these, 0 means the same as leaving them out. */
const FLAGS = new Set(['optional', 'protected']);

/** Reads the API viewer's `apidoc.js`, without running it, or the same tree as JSON. */
export function parseSchema(text: string): Schema {
  const json = /\bapiSchema\s*=\s*(\[.*?^\])/ms.exec(text)?.[1] ?? text;
  const schema = new Map(pathsIn(JSON.parse(json)));
  if (schema.size === 0) throw new Error('it lists no endpoints');
  return schema;
}

function pathsIn(tree: unknown): readonly (readonly [string, Raw])[] {
  return rowsOf(tree).flatMap(({ path, info, children }) => {
    const below = pathsIn(children);
    return typeof path === 'string' ? [[path, rawOf(info)], ...below] : below;
  });
}

/** The facts hold privileges, parameters and which daemon answers, but nothing about responses. */
export function compareWithFacts(schema: Schema, facts: Raw, paths: readonly string[]): readonly Difference[] {
  return paths.flatMap((path) => differenceOf(path, facts[path], asFacts(schema.get(path)?.['GET'])));
}

export function compareSchemas(schema: Schema, earlier: Schema, paths: readonly string[]): readonly Difference[] {
  return paths.flatMap((path) => differenceOf(path, whatWeRead(earlier, path), whatWeRead(schema, path)));
}

function asFacts(method: unknown): Raw | undefined {
  if (!isRaw(method)) return undefined;
  const parameters = Object.entries(rawOf(rawOf(method['parameters'])['properties']));
  return {
    ...pick(method, ['permissions', 'protected', 'proxyto']),
    params: Object.fromEntries(parameters.map(([name, rule]) => [name, pick(rawOf(rule), CONSTRAINTS)])),
    allowtoken: method['allowtoken'] === 0 ? 0 : undefined,
  };
}

function whatWeRead(schema: Schema, path: string): Raw {
  const methods = rawOf(schema.get(path));
  const get = rawOf(methods['GET']);
  return {
    GET: get,
    // If the handler checks privileges itself, only this sentence names them.
    privileges: rawOf(get['permissions'])['description'],
    // HA rules and storages, among others, declare their settings only where they are written.
    POST: rawOf(methods['POST'])['parameters'],
    PUT: rawOf(methods['PUT'])['parameters'],
  };
}

function pick(from: Raw, keys: readonly string[]): Raw {
  return Object.fromEntries(keys.map((key) => [key, from[key]]));
}

function differenceOf(path: string, before: unknown, after: unknown): readonly Difference[] {
  const old = new Set(linesOf(before, []));
  const current = new Set(linesOf(after, []));
  const removed = [...old].filter((line) => !current.has(line)).sort();
  const added = [...current].filter((line) => !old.has(line)).sort();
  return removed.length + added.length === 0 ? [] : [{ path, removed, added }];
}

/** One line per fact, so that the order of keys and of allowed values doesn't matter. */
function linesOf(value: unknown, keys: readonly string[]): readonly string[] {
  if (value === undefined || value === null) return [];
  const key = keys.at(-1) ?? '';
  const place = keys.filter((name) => name !== 'properties').join('.');
  if (isRaw(value)) return Object.entries(value).flatMap(([name, inner]) => linesOf(inner, [...keys, name]));
  if (key === 'check') return [`${place}: ${JSON.stringify(value)}`];
  if (Array.isArray(value)) return value.flatMap((item) => linesOf(item, [...keys, ...variantOf(item)]));
  if (PROSE.has(key)) return [];
  if (FLAGS.has(key) && Number(value) === 0) return [];
  return [`${place}: ${value}`];
}

/** A key that one type of rule already has can be new for another. */
function variantOf(item: unknown): readonly string[] {
  const type = rawOf(item)['instance-type'];
  return typeof type === 'string' ? [type] : [];
}
