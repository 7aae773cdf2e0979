/** Embeds the view in a chat (MCP Apps), for clients that declare support for it. */
import type { CallToolResult, ReadResourceResult, Server, Tool } from '@modelcontextprotocol/server';
import { SHOWN_TOOLS, VIEW_URI } from '../view/tools.ts';

const EXTENSION = 'io.modelcontextprotocol/ui';
const MIME = 'text/html;profile=mcp-app';

export function showsViews(server: Server): boolean {
  const declared = server.getClientCapabilities()?.extensions?.[EXTENSION];
  const types: unknown = declared !== undefined && 'mimeTypes' in declared ? declared.mimeTypes : undefined;
  return declared !== undefined && (!Array.isArray(types) || types.includes(MIME));
}

/** Adds the view's URI to each tool whose answers the view can display. */
export function withViews(tools: readonly Tool[]): Tool[] {
  return tools.map((tool) =>
    SHOWN_TOOLS.has(tool.name) ? { ...tool, _meta: { ...tool._meta, ui: { resourceUri: VIEW_URI } } } : tool,
  );
}

/** Attaches the view's data as metadata, which the model doesn't see and which costs no tokens. */
export function withViewData(result: CallToolResult, whole: Readonly<Record<string, unknown>> | undefined): CallToolResult {
  return whole === undefined ? result : { ...result, _meta: { ...result._meta, whole } };
}

export async function readView(): Promise<ReadResourceResult> {
  const { cardPage } = await import('../view/page.ts');
  return { contents: [{ uri: VIEW_URI, mimeType: MIME, text: cardPage(), _meta: { ui: { prefersBorder: true } } }] };
}
