import type { ClientSnippet } from './entry.ts';

/**
 * Builds a link that opens the client and offers to add the server. Returns undefined if the client doesn't support install links.
 */
export function installLink(clientId: string, { name, entry, inputs }: ClientSnippet): string | undefined {
  const server = encodeURIComponent(name);
  if (clientId === 'vscode') {
    const inputsParameter = inputs.length === 0 ? '' : `&inputs=${encodeURIComponent(JSON.stringify(inputs))}`;
    return `https://insiders.vscode.dev/redirect/mcp/install?name=${server}${inputsParameter}&config=${encodeURIComponent(JSON.stringify(entry))}`;
  }
  if (clientId === 'cursor') return `https://cursor.com/en/install-mcp?name=${server}&config=${inBase64(entry)}`;
  if (clientId === 'lm-studio') return `https://lmstudio.ai/install-mcp?name=${server}&config=${inBase64(entry)}`;
  return undefined;
}

function inBase64(value: unknown): string {
  // Base64 contains `+`, `/` and `=`, which have a special meaning in a query string.
  return encodeURIComponent(Buffer.from(JSON.stringify(value), 'utf8').toString('base64'));
}
