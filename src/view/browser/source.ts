import { NOT_DELIVERED, type Question, type Reply } from '../answers.ts';

/** Makes a tool call on behalf of a view. */
export type Ask = (question: Question) => Promise<Reply>;

const ENDED = 'The server for this page has stopped: run the view command again.';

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
    return { error: ENDED, kind: NOT_DELIVERED };
  }
};
