import type { Question, Reply } from '../answers.ts';

/** Makes a tool call on behalf of a view. */
export type Ask = (question: Question) => Promise<Reply>;

const ENDED = 'The server for this page has stopped: start mcp-proxmox view again.';

/** Sends the tool call to the server that served the page. */
export const askServer: Ask = async ({ tool, args }) => {
  try {
    const response = await fetch('call', {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ tool, args }),
    });
    const reply: unknown = await response.json();
    if (typeof reply === 'object' && reply !== null && 'answer' in reply) return { answer: { ...Object(reply.answer) } };
    return { error: String(Object(reply).error ?? ENDED) };
  } catch {
    return { error: ENDED };
  }
};

/** Extracts the full answer or the error message from a tool result. */
export function replyOf(result: unknown): Reply {
  const { _meta, isError, content } = Object(result);
  const { whole } = Object(_meta);
  if (isError !== true && typeof whole === 'object' && whole !== null) return { answer: whole };
  return { error: String(Object(Object(content)[0]).text ?? 'The tool gave no answer.') };
}
