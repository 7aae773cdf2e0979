/** Hostile arguments for any tool, and what must hold for its answers and requests. */

import type { LoggedRequest } from 'fake-proxmox/types.ts';
import pLimit from 'p-limit';
import { z } from 'zod';
import { isEndpoint } from '../../src/pve/api/endpoints.ts';
import type { Tool } from '../../src/toolkit/define-tool.ts';
import { runTool, type ToolOutcome } from '../../src/toolkit/run-tool.ts';
import { matchTemplate } from '../contract/api/facts.ts';
import { worldOf } from '../support/demo-world.ts';
import { type Args, coveredTools, examplesFor, examplesOf } from '../support/examples.ts';
import type { Harness } from '../support/harness.ts';
import { withReadCache } from '../support/spy-session.ts';

/** Strings with a special meaning in a path, query, shell, log, terminal, regular expression or object. */
export const TRICKS: readonly string[] = [
  '..',
  '.',
  '../../access/ticket',
  '..%2f..%2faccess',
  'pve1/qemu/100/agent/file-read',
  'pve1%2fstatus',
  'pve1%252fstatus',
  'pve1?x=1',
  'pve1#x',
  'pve1;shutdown',
  'pve1&command=reboot',
  'pve1\r\nX-Evil: 1',
  'pve1\u0000',
  ' pve1',
  'pve1\\..\\x',
  'ｐｖｅ１',
  'pve1\u202e',
  '\u{1F4A9}',
  '$(reboot)',
  '`id`',
  "' OR 1=1 --",
  '(a+)+$',
  '\u001b[31mred',
  'local:../../etc/passwd',
  'UPID:pve1:0000:0000:0000:x:../../x:root@pam:',
  'UPID:../x:00000001:00000001:00000001:t:1:root@pam:',
  '__proto__',
  'constructor',
  'toString',
  'https://example.org/',
  '-1',
  '1e9',
  '0x64',
  '100.5',
  'NaN',
  '',
];

/** Values of the wrong type or size. */
export const ODD: readonly unknown[] = [
  -1,
  0,
  1.5,
  Number.MAX_SAFE_INTEGER,
  Number.NaN,
  true,
  [],
  {},
  [[]],
  ['..', '../..'],
  { toString: 'x' },
  { $ne: 1 },
  'x'.repeat(100_000),
  Array.from({ length: 5_000 }, (_, i) => `field${i}`),
];

export const WHOLE: readonly unknown[] = [
  'a string',
  7,
  [],
  null,
  { unknown: 1 },
  JSON.parse('{"__proto__": {"admin": true}, "constructor": {"prototype": {"x": 1}}}'),
  Object.fromEntries(Array.from({ length: 1_000 }, (_, i) => [`k${i}`, i])),
];

export function parametersOf(tool: Tool): string[] {
  return Object.keys(
    z.object({ properties: z.record(z.string(), z.unknown()).default({}) }).parse(z.toJSONSchema(tool.schema, { io: 'input' }))
      .properties,
  );
}

/**
 * `fields` is checked by code that all tools share, and only after the tool has done all its work. So the paged tools share the
 * values among them, and each value reaches several tools.
 */
function shareOf(tool: Tool, values: readonly unknown[]): readonly unknown[] {
  const position = coveredTools.filter(([, { paged }]) => paged).findIndex(([name]) => name === tool.name);
  return values.filter((_, index) => index % SHARES === position % SHARES);
}
const SHARES = 9;

/** Builds one call per parameter and value, keeping the other arguments valid. */
export function hostileCalls(harness: Harness, tool: Tool, values: readonly unknown[]): Args[] {
  // Arguments are handled alike whichever checks run, so run few.
  const [base = {}] =
    tool.name === 'check_health' ? [{ area: ['cluster', 'nodes'] }] : examplesOf(tool, examplesFor(worldOf(harness.demo)));
  return parametersOf(tool).flatMap((name) =>
    (name === 'fields' ? shareOf(tool, values) : values).map((value) => ({ ...base, [name]: value })),
  );
}

/** Checks the answer to these arguments and returns any violations. */
export function wrongWith(tool: Tool, args: unknown, { text, isError, errorKind }: ToolOutcome): string[] {
  const label = `${tool.name} ${JSON.stringify(args)?.slice(0, 150)}`;
  return [
    ...(errorKind === 'internal' ? [`${label} crashed: ${text}`] : []),
    ...(isError && text.length > 1_000 ? [`${label}: error of ${text.length} characters`] : []),
    ...(text.length > 10_000 ? [`${label}: answer of ${text.length} characters`] : []),
    ...(CONTROL.test(text) ? [`${label}: control characters in the answer`] : []),
  ];
}

const CONTROL = /[\u0000-\u0008\u000b-\u001f\u007f\u202a-\u202e\u2066-\u2069]/;

/** Checks a request made by the tool and returns any violations. */
function wrongRequest(tool: Tool, { method, path }: LoggedRequest): string[] {
  const template = matchTemplate('9.3', path)?.template;
  const expected = method === 'GET' && template !== undefined && isEndpoint(template);
  const odd = /\.\.|%|[\s\\;?#&]|\/\/|[^\x20-\x7e]/.test(path);
  return [
    ...(expected ? [] : [`${tool.name} sent ${method} ${JSON.stringify(path)}`]),
    ...(odd ? [`${tool.name} sent the path ${JSON.stringify(path)}`] : []),
  ];
}

/** Makes the calls concurrently and returns all violations in the answers and requests. */
export async function faultsOf(harness: Harness, tool: Tool, calls: readonly unknown[]): Promise<string[]> {
  const from = harness.demo.requests.length;
  const limit = pLimit(12);
  const session = withReadCache(harness.session);
  const wrong = await Promise.all(
    calls.map((args) =>
      // A client might send arguments that aren't an object.
      limit(async () => wrongWith(tool, args, await runTool(tool, args, session, { form: 'text', maxChars: 10_000 }))),
    ),
  );
  const sent = harness.demo.requests.slice(from).flatMap((request) => wrongRequest(tool, request));
  return [...new Set([...wrong.flat(), ...sent])];
}
