import { expect, test } from 'vitest';
import { compareSchemas, compareWithFacts, parseSchema } from '../../../dev/releases/api-schema.ts';

const PATH = '/cluster/things';
const AUDIT = { check: ['perm', '/', ['Sys.Audit']] };
const FACTS = { [PATH]: { params: { limit: { type: 'integer', minimum: 1 } }, permissions: AUDIT } };
const GET = {
  allowtoken: 1,
  proxyto: null,
  parameters: { properties: { limit: { type: 'integer', minimum: '1', optional: 0, default: 50, description: 'At most [n].' } } },
  permissions: AUDIT,
};

const treeOf = (info: object) => [{ path: '/cluster', children: [{ path: PATH, info }] }];
const schemaOf = (info: object) => parseSchema(JSON.stringify(treeOf(info)));
const returning = (properties: object) => ({ GET: { ...GET, returns: { properties } } });
const compare = (before: object, after: object) => compareSchemas(schemaOf(after), schemaOf(before), [PATH]);

test("reads the viewer's script like plain JSON, without running it", () => {
  const script = `const apiSchema = ${JSON.stringify(treeOf({ GET }), null, 3)}\n;\nthrow [\n];`;
  expect(parseSchema(script)).toEqual(schemaOf({ GET }));
});

test.each(['', '<html>', '[]', '{"data":null}'])('refuses %j', (text) => {
  expect(() => parseSchema(text)).toThrow();
});

test('a schema that says the same as the facts has no differences', () => {
  expect(compareWithFacts(schemaOf({ GET }), FACTS, [PATH])).toEqual([]);
});

test.each([
  [{ permissions: { user: 'all' } }, ['permissions.check: ["perm","/",["Sys.Audit"]]'], ['permissions.user: all']],
  [{ parameters: {} }, ['params.limit.minimum: 1', 'params.limit.type: integer'], []],
  [{ allowtoken: 0 }, [], ['allowtoken: 0']],
  [{ protected: 1 }, [], ['protected: 1']],
])('%j differs from the facts', (change, removed, added) => {
  expect(compareWithFacts(schemaOf({ GET: { ...GET, ...change } }), FACTS, [PATH])).toEqual([{ path: PATH, removed, added }]);
});

test('an endpoint that is gone counts only if we read it', () => {
  expect(compareWithFacts(schemaOf({}), FACTS, [PATH])).toMatchObject([{ path: PATH, added: [] }]);
  expect(compareWithFacts(schemaOf({}), FACTS, ['/cluster'])).toEqual([]);
});

test('finds new fields and values, and ignores wording and order', () => {
  const before = returning({ mode: { enum: ['a', 'b'], description: 'old' } });
  const after = returning({ mode: { enum: ['none', 'b', 'a'], description: 'new' }, description: { type: 'string' } });
  expect(compare(before, after)).toEqual([
    { path: PATH, removed: [], added: ['GET.returns.description.type: string', 'GET.returns.mode.enum: none'] },
  ]);
});

test('finds a privilege that only a sentence names', () => {
  const needing = (description: string) => ({ GET: { permissions: { user: 'all', description } } });
  expect(compare(needing('Sys.Audit'), needing('Sys.Modify'))[0]?.added).toEqual(['privileges: Sys.Modify']);
});

test('finds a setting that is new for one type of rule, although GET does not declare it', () => {
  const properties = { affinity: { type: 'string' } };
  const creating = (ofNodeRule: object) => {
    const oneOf = [
      { 'instance-type': 'node', properties: ofNodeRule },
      { 'instance-type': 'resource', properties },
    ];
    return { GET, POST: { parameters: { oneOf } } };
  };
  expect(compare(creating({}), creating(properties))[0]?.added).toEqual(['POST.oneOf.node.affinity.type: string']);
});
