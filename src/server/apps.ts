/** Supports MCP Apps, with which a chat client draws a tool's result as a card: a small HTML page from `src/view/`. */
import {
  type CallToolRequest,
  type CallToolResult,
  CLIENT_CAPABILITIES_META_KEY,
  type ReadResourceResult,
  type Server,
  type ServerContext,
  type Tool,
} from '@modelcontextprotocol/server';
import { type Answer, record } from '../view/answers.ts';
import { CARDS, type CardName, FROM_CARD, isDrawn } from '../view/tools.ts';

const EXTENSION = 'io.modelcontextprotocol/ui';
const MIME = 'text/html;profile=mcp-app';
/** Each tool has its own URI, because a host needn't tell a card which tool it is for. */
const URI_PREFIX = 'ui://mcp-proxmox/';

/**
 * Whether a client shows cards. That is `unknown` over HTTP for protocol versions before 2026-07-28: their clients declare
 * it only in the handshake, and the server keeps no sessions.
 */
export type CardSupport = 'yes' | 'no' | 'unknown';

export function cardSupportOf(server: Server, { mcpReq }: ServerContext): CardSupport {
  // The accessor is deprecated, but for older clients there is nothing else.
  const capabilities = record(mcpReq.envelope)[CLIENT_CAPABILITIES_META_KEY] ?? server.getClientCapabilities();
  if (capabilities === undefined) return 'unknown';
  const extension = record(record(capabilities)['extensions'])[EXTENSION];
  if (extension === undefined) return 'no';
  const mimeTypes = record(extension)['mimeTypes'];
  return !Array.isArray(mimeTypes) || mimeTypes.includes(MIME) ? 'yes' : 'no';
}

/** Adds the card's URI to each tool that has one. */
export function withCards(tools: readonly Tool[]): Tool[] {
  return tools.map((tool) =>
    CARDS.has(tool.name) ? { ...tool, _meta: { ...tool._meta, ui: { resourceUri: URI_PREFIX + tool.name } } } : tool,
  );
}

/**
 * Returns a call's own arguments, and whether its result gets the card's data. Some clients hand the entire result to their model,
 * so the data goes only to a client that shows cards, or to a card that asks for it.
 */
export function parseCardCall(
  { name, arguments: rawArgs, _meta }: CallToolRequest['params'],
  support: CardSupport,
): { readonly args: Answer | undefined; readonly forCard: boolean } {
  if (support === 'no' || !isDrawn(name)) return { args: rawArgs, forCard: false };
  // When a card calls a tool itself, it sets the flag `FROM_CARD`, in the arguments or else in `_meta`.
  const { [FROM_CARD]: flagInArgs, ...args } = rawArgs ?? {};
  const isFromCard = flagInArgs === undefined ? _meta?.[FROM_CARD] : flagInArgs;
  return { args, forCard: support === 'yes' || isFromCard === true };
}

/** Attaches the whole answer, and the name of the card that shows it, as metadata. */
export function withCardData(result: CallToolResult, tool: string, viewData: Answer | undefined): CallToolResult {
  return viewData === undefined
    ? result
    : { ...result, _meta: { ...result._meta, card: chooseCard(tool, viewData), whole: viewData } };
}

function chooseCard(tool: string, viewData: Answer): CardName {
  const toolCard = CARDS.get(tool);
  // Fall back to plain tables if the call chose its columns, because the other cards may need one that it left out. A period's
  // backups have columns of their own.
  const { fields, since } = record(viewData['asked']);
  const hasOtherColumns = fields !== undefined || (toolCard === 'backups' && since !== undefined);
  if (toolCard === undefined || hasOtherColumns) return 'tables';
  const isAboutOneObject = viewData['subject'] !== undefined;
  return toolCard === 'guest' && !isAboutOneObject ? 'guests' : toolCard;
}

/** Returns a card's page, or undefined if the URI isn't that of a card. */
export async function readCard(uri: string): Promise<ReadResourceResult | undefined> {
  const tool = [...CARDS.keys()].find((name) => uri === URI_PREFIX + name);
  if (tool === undefined) return undefined;
  const { cardPage } = await import('../view/page.ts');
  const ui = { prefersBorder: true, permissions: { clipboardWrite: {} } };
  return { contents: [{ uri, mimeType: MIME, text: cardPage(tool), _meta: { ui } }] };
}
