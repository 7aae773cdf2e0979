/** The limits on a client's message, the same over stdio and HTTP. */

/** Requests are small: the longest arguments of any tool are a few kilobytes. */
export const MAX_MESSAGE_BYTES = 1024 * 1024;
/** Protocol messages are about a dozen levels deep; thousands of levels would overflow the stack. */
const MAX_DEPTH = 64;

/** A JSON-RPC error. */
export interface MessageFault {
  readonly code: number;
  readonly message: string;
}

const INVALID_REQUEST = -32_600;
const PARSE_ERROR = -32_700;

export const TOO_LARGE: MessageFault = {
  code: INVALID_REQUEST,
  message: `A message must not exceed ${MAX_MESSAGE_BYTES} bytes.`,
};
const TOO_DEEP: MessageFault = {
  code: INVALID_REQUEST,
  message: `A message must not be nested more than ${MAX_DEPTH} levels deep.`,
};
const NOT_JSON: MessageFault = { code: PARSE_ERROR, message: 'Parse error: the message is not JSON.' };

export function parseMessage(
  text: string,
): { readonly json: unknown; readonly fault?: undefined } | { readonly fault: MessageFault } {
  if (isNestedDeeper(text, MAX_DEPTH)) return { fault: TOO_DEEP };
  try {
    return { json: JSON.parse(text) };
  } catch {
    return { fault: NOT_JSON };
  }
}

/** Whether the brackets in a JSON text are nested more than `levels` deep. */
function isNestedDeeper(text: string, levels: number): boolean {
  let depth = 0;
  let inString = false;
  for (let i = 0; i < text.length; i += 1) {
    const char = text[i];
    if (char === '"') inString = !inString;
    else if (inString) {
      // Skip an escaped character, which may be a quote.
      if (char === '\\') i += 1;
    } else if (char === '[' || char === '{') depth += 1;
    else if (char === ']' || char === '}') depth -= 1;
    if (depth > levels) return true;
  }
  return false;
}
