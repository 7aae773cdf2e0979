/** MCP resources, such as `proxmox://guests/100`, and the completion of their arguments. Reading a resource runs a tool. */

import {
  ProtocolError,
  ProtocolErrorCode,
  type ReadResourceResult,
  type Resource,
  type ResourceTemplateType,
} from '@modelcontextprotocol/server';
import { toApiError } from '../api/errors.ts';
import type { Session } from '../api/session.ts';
import { createCall } from '../pve/api/call.ts';
import type { Inventory } from '../pve/inventory/inventory.ts';
import { readInventory } from '../pve/inventory/read-inventory.ts';
import type { Tool } from '../toolkit/define-tool.ts';
import { runTool, type ToolOutcome } from '../toolkit/run-tool.ts';
import { toolsOf } from '../tools/catalog.ts';
import { LIMIT_MS } from '../util/time/limits.ts';
import { decodeSegment } from '../util/words/decode-segment.ts';
import { callerLimits } from './caller-limits.ts';
import type { Runtime } from './runtime.ts';

const GUESTS_PER_PAGE = 200;
const MIME = 'text/plain';
const PLACEHOLDER = /\{[^}]+\}/;

/** A group of resources that share a URI pattern and are served by one tool. */
interface ResourceFamily {
  readonly uri: string;
  readonly name: string;
  readonly description: string;
  readonly tool: string;
  /** The placeholder in `uri`, which becomes the tool's argument. Undefined if the family is a single resource. */
  readonly variable: 'node' | 'vmid' | undefined;
}

const FAMILIES: readonly ResourceFamily[] = [
  {
    uri: 'proxmox://cluster',
    name: 'Cluster',
    description: 'State of the cluster',
    tool: 'get_cluster_overview',
    variable: undefined,
  },
  {
    uri: 'proxmox://nodes/{node}',
    name: 'Node',
    description: 'State of one node',
    tool: 'get_node_status',
    variable: 'node',
  },
  {
    uri: 'proxmox://guests/{vmid}',
    name: 'Guest',
    description: 'Everything about one guest',
    tool: 'get_guest',
    variable: 'vmid',
  },
  {
    uri: 'proxmox://guests/{vmid}/config',
    name: 'Guest configuration',
    description: 'Configuration of one guest',
    tool: 'get_guest_config',
    variable: 'vmid',
  },
];

function enabledFamilies(runtime: Runtime): readonly { readonly family: ResourceFamily; readonly tool: Tool }[] {
  const tools = toolsOf(runtime.settings);
  return FAMILIES.flatMap((family) => {
    const tool = tools.find((t) => t.name === family.tool);
    return tool === undefined ? [] : [{ family, tool }];
  });
}

/** The API request statistics for a listing or completion, and the kind of error if the cluster couldn't be queried. */
export type QueryOutcome = Pick<ToolOutcome, 'stats' | 'errorKind'>;

/**
 * Lists the cluster, its nodes and one page of guests. If the cluster is unreachable, lists only static resources.
 *
 * @param afterVmid the last vmid of the previous page
 * @returns `lastVmid`, this page's last vmid, if more follow
 */
export async function listResources(
  runtime: Runtime,
  session: Session,
  afterVmid: number | undefined,
  signal: AbortSignal,
): Promise<{ readonly resources: Resource[]; readonly lastVmid: number | undefined; readonly query: QueryOutcome }> {
  const { inventory, query } = await tryReadInventory(session, signal);
  const isFirstPage = afterVmid === undefined;
  // Fail rather than return an empty page, which would read as the end of the list.
  if (inventory === undefined && !isFirstPage)
    throw new ProtocolError(ProtocolErrorCode.InternalError, `The rest of the guests can't be listed (${query.errorKind}).`);
  const scrubbed = (text: string): string => session.scrubber.text(text).text;
  const listedFamilies = enabledFamilies(runtime).filter(({ family }) => !family.uri.endsWith('/config'));
  const hasGuests = listedFamilies.some(({ family }) => family.variable === 'vmid');
  const allGuests = hasGuests ? (inventory?.guests ?? []) : [];
  const remainingGuests = allGuests.filter(({ vmid }) => vmid > (afterVmid ?? 0)).sort((a, b) => a.vmid - b.vmid);
  const guests = remainingGuests.slice(0, GUESTS_PER_PAGE);
  const resources = listedFamilies.flatMap(({ family: { uri, name, description, variable } }): Resource[] => {
    // Later pages have only guests.
    if (!isFirstPage && variable !== 'vmid') return [];
    if (variable === undefined) return [{ uri, name, description, mimeType: MIME }];
    const values =
      variable === 'node'
        ? (inventory?.nodes ?? []).map((n) => ({ value: n.node, label: n.node }))
        : guests.map((g) => ({ value: String(g.vmid), label: g.name ?? String(g.vmid) }));
    return values.map(({ value, label }) => ({
      uri: fillTemplate(uri, scrubbed(value)),
      name: `${name} ${scrubbed(label)}`,
      description,
      mimeType: MIME,
    }));
  });
  return { resources, lastVmid: remainingGuests.length > guests.length ? guests.at(-1)?.vmid : undefined, query };
}

export function isResourceFamily(uri: string): boolean {
  return FAMILIES.some((family) => family.uri === uri);
}

export function listResourceTemplates(runtime: Runtime): ResourceTemplateType[] {
  return enabledFamilies(runtime)
    .filter(({ family }) => family.variable !== undefined)
    .map(({ family: { uri, name, description } }) => ({ uriTemplate: uri, name, description, mimeType: MIME }));
}

/**
 * Reads a resource by calling its tool; undefined if the URI is unknown.
 *
 * @throws ProtocolError with the tool's message if it can't be read
 */
export async function readResource(
  runtime: Runtime,
  session: Session,
  uri: string,
  signal: AbortSignal,
  onOutcome?: (tool: string, args: Readonly<Record<string, unknown>>, outcome: ToolOutcome) => void,
): Promise<ReadResourceResult | undefined> {
  for (const { family, tool } of enabledFamilies(runtime)) {
    const match = new RegExp(`^${family.uri.replace(PLACEHOLDER, '([^/]+)')}$`).exec(uri);
    if (match === null) continue;
    const args = family.variable === undefined ? {} : { [family.variable]: decodeSegment(match[1] ?? '') };
    const sessions = [session, ...runtime.backupServers()];
    const maxChars = runtime.settings.maxAnswerChars;
    const limits = callerLimits(runtime, session.name);
    const { lacksClusters } = runtime;
    const outcome = await runTool(tool, args, sessions, { form: 'text', maxChars, ...limits, lacksClusters, signal });
    onOutcome?.(tool.name, args, outcome);
    if (!outcome.isError) return { contents: [{ uri, mimeType: MIME, text: outcome.text }] };
    const { errorKind } = outcome;
    if (errorKind === 'not-found' || errorKind === 'wrong-node' || errorKind === 'bad-argument') return undefined;
    throw new ProtocolError(ProtocolErrorCode.InternalError, outcome.text);
  }
  return undefined;
}

/** Completion sources, keyed by argument name. */
const COMPLETIONS: Readonly<Record<string, (inventory: Inventory) => readonly string[]>> = {
  node: ({ nodes }) => nodes.map((n) => n.node),
  vmid: ({ guests }) => guests.map((g) => String(g.vmid)),
  guest: ({ guests }) => guests.flatMap((g) => [...(g.name === undefined ? [] : [g.name]), String(g.vmid)]),
};

export function canComplete(argument: string): boolean {
  return Object.hasOwn(COMPLETIONS, argument);
}

/** Returns the node names, vmids or guest names that start with the typed prefix. */
export async function completeValue(
  session: Session,
  argument: string,
  typed: string,
  signal: AbortSignal,
): Promise<{ readonly values: readonly string[]; readonly query: QueryOutcome }> {
  const { inventory, query } = await tryReadInventory(session, signal);
  const prefix = typed.toLowerCase();
  // Scrub before matching, so that a secret can't be guessed one character at a time.
  const candidates = ((inventory && COMPLETIONS[argument]?.(inventory)) ?? []).map((name) => session.scrubber.text(name).text);
  return { values: [...new Set(candidates)].filter((c) => c.toLowerCase().startsWith(prefix)), query };
}

/** Never throws. If the query fails, lists and completions omit nodes and guests; reading a resource reports the error. */
async function tryReadInventory(
  session: Session,
  signal: AbortSignal,
): Promise<{ readonly inventory: Inventory | undefined; readonly query: QueryOutcome }> {
  const call = createCall(session, { signal, budgetMs: LIMIT_MS.suggestions });
  try {
    return { inventory: await readInventory(call), query: { stats: call.stats, errorKind: undefined } };
  } catch (thrown) {
    return { inventory: undefined, query: { stats: call.stats, errorKind: toApiError(thrown).kind } };
  }
}

function fillTemplate(template: string, value: string): string {
  return template.replace(PLACEHOLDER, encodeURIComponent(value));
}
