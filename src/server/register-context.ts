import {
  type CompleteRequest,
  ProtocolError,
  ProtocolErrorCode,
  ResourceNotFoundError,
  type Server,
  type ServerContext,
} from '@modelcontextprotocol/server';
import type { Session } from '../api/session.ts';
import { type CardSupport, readCard } from './apps.ts';
import type { Audit } from './audit-log.ts';
import type { Caller } from './caller.ts';
import { guarded, guardedSinglePage, unknownCursor } from './guarded.ts';
import type { QueryOutcome } from './resources.ts';
import type { Runtime } from './runtime.ts';

/** Capabilities that `registerContext` needs. They must be declared when the server is constructed. */
export const CONTEXT_CAPABILITIES = {
  resources: { listChanged: false, subscribe: false },
  prompts: { listChanged: false },
  completions: {},
} as const;

/** Maximum number of values in one completion, set by the protocol. */
const MAX_COMPLETIONS = 100;

export interface ContextParts {
  readonly caller: Caller;
  /** Resources contain tool output and listings reveal guest names, so both are logged like tool calls. */
  readonly audit: Audit | undefined;
  readonly cardSupport: (ctx: ServerContext) => CardSupport;
}

/**
 * Registers resources, prompts and argument completion, which people use to give context to a model. The implementation is loaded
 * on first use.
 */
export function registerContext(
  server: Server,
  runtime: () => Promise<Runtime>,
  { caller, audit, cardSupport }: ContextParts,
): void {
  /** Records a list request in the audit log, with the MCP method in place of a tool name. */
  function auditListing(
    session: Session,
    method: string,
    args: unknown,
    started: number,
    query: QueryOutcome,
    answer: unknown,
  ): void {
    const outcome = {
      ...query,
      text: JSON.stringify(answer),
      structured: undefined,
      isError: query.errorKind !== undefined,
      clusters: [session.name],
      identities: [session.identity],
    };
    audit?.({ started, finished: session.clock.now(), caller, tool: method, args, outcome });
  }

  server.setRequestHandler('resources/list', ({ method, params }, ctx) =>
    guarded(async () => {
      const afterVmid = parseCursor(params?.cursor);
      const [{ listResources }, opened] = await Promise.all([import('./resources.ts'), runtime()]);
      const session = onlySession(opened);
      if (session === undefined) return { resources: [] };
      const started = session.clock.now();
      const { resources, lastVmid, query } = await listResources(opened, session, afterVmid, ctx.mcpReq.signal);
      auditListing(session, method, {}, started, query, resources);
      return { resources, ...(lastVmid === undefined ? {} : { nextCursor: `after-${lastVmid}` }) };
    }),
  );
  server.setRequestHandler('resources/templates/list', ({ params }) =>
    guardedSinglePage(params, async () => {
      const [{ listResourceTemplates }, opened] = await Promise.all([import('./resources.ts'), runtime()]);
      return { resourceTemplates: opened.settings.clusters.size > 1 ? [] : listResourceTemplates(opened) };
    }),
  );
  server.setRequestHandler('resources/read', ({ params: { uri } }, ctx) =>
    guarded(async () => {
      const card = cardSupport(ctx) === 'no' ? undefined : await readCard(uri);
      if (card !== undefined) return card;
      const [{ readResource }, opened] = await Promise.all([import('./resources.ts'), runtime()]);
      const session = onlySession(opened);
      if (session === undefined) throw new ResourceNotFoundError(uri);
      const started = session.clock.now();
      const resource = await readResource(opened, session, uri, ctx.mcpReq.signal, (tool, args, outcome) => {
        const dispatched = { ...outcome, clusters: [session.name], identities: [session.identity] };
        audit?.({ started, finished: session.clock.now(), caller, tool, args, outcome: dispatched });
      });
      if (resource === undefined) throw new ResourceNotFoundError(uri);
      return resource;
    }),
  );
  server.setRequestHandler('prompts/list', ({ params }) =>
    guardedSinglePage(params, async () => {
      const [{ listPrompts }, opened] = await Promise.all([import('./prompts.ts'), runtime()]);
      return { prompts: listPrompts(opened) };
    }),
  );
  server.setRequestHandler('prompts/get', ({ params: { name, arguments: args = {} } }) =>
    guarded(async () => {
      const [{ getPrompt }, opened] = await Promise.all([import('./prompts.ts'), runtime()]);
      return getPrompt(opened, name, args);
    }),
  );
  server.setRequestHandler('completion/complete', ({ method, params: { ref, argument } }, ctx) =>
    guarded(async () => {
      const [{ completeValue, canComplete }, opened] = await Promise.all([import('./resources.ts'), runtime()]);
      const argumentNames = await argumentsOf(ref, opened);
      // Completions reveal node or guest names, so the corresponding toolset must be enabled.
      const isToolsetEnabled = opened.settings.toolsets.includes(argument.name === 'node' ? 'nodes' : 'guests');
      const hasCompletions = isToolsetEnabled && argumentNames.includes(argument.name) && canComplete(argument.name);
      const session = hasCompletions ? onlySession(opened) : undefined;
      if (session === undefined) return { completion: { values: [], hasMore: false } };
      const started = session.clock.now();
      const { values, query } = await completeValue(session, argument.name, argument.value, ctx.mcpReq.signal);
      const shown = values.slice(0, MAX_COMPLETIONS);
      auditListing(session, method, { [argument.name]: argument.value }, started, query, shown);
      return { completion: { values: shown, hasMore: values.length > shown.length } };
    }),
  );
}

/** Returns the last VMID of the previous page, from a cursor such as `after-250`, or undefined for the first page. */
function parseCursor(cursor: string | undefined): number | undefined {
  if (!cursor) return undefined;
  const vmid = /^after-(\d{3,9})$/.exec(cursor)?.[1];
  if (vmid === undefined) throw unknownCursor();
  return Number(vmid);
}

/**
 * Returns the argument names of the prompt or resource template that a completion refers to.
 *
 * @throws ProtocolError if it doesn't exist
 */
async function argumentsOf(ref: CompleteRequest['params']['ref'], runtime: Runtime): Promise<readonly string[]> {
  if (ref.type === 'ref/prompt') {
    const prompt = (await import('./prompts.ts')).listPrompts(runtime).find(({ name }) => name === ref.name);
    if (prompt !== undefined) return prompt.arguments?.map(({ name }) => name) ?? [];
  } else if ((await import('./resources.ts')).isResourceFamily(ref.uri)) {
    // The names in braces, such as `vmid` in `proxmox://guests/{vmid}`.
    return ref.uri.match(/(?<=\{)\w+/g) ?? [];
  }
  throw new ProtocolError(ProtocolErrorCode.InvalidParams, 'ref: there is no such prompt or resource template.');
}

/** Resources and completion are disabled with several clusters, because a URI such as `proxmox://guests/100` would be ambiguous. */
function onlySession(runtime: Runtime): Session | undefined {
  return runtime.settings.clusters.size === 1 ? runtime.session() : undefined;
}
