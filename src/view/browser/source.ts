import { NOT_DELIVERED, type Question, type Reply, record } from '../answers.ts';

/** Makes a tool call on behalf of a view. */
export type Ask = (question: Question) => Promise<Reply>;

const SERVER_STOPPED: Reply = {
  error: 'The server for this page has stopped. Run the view command again, and use the address that it prints.',
  kind: NOT_DELIVERED,
};

/** Sends the tool call to the server that served the page. */
export const askServer: Ask = async ({ tool, args }) => {
  try {
    const response = await fetch('call', {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ tool, args }),
    });
    const { answer, error, kind } = record(await response.json());
    if (answer !== undefined) return { answer: record(answer) };
    // Replace a timeout's own text, which tells a model which tool to call next.
    if (kind === 'timeout') return { error: 'No answer came in time.' };
    return error === undefined ? SERVER_STOPPED : { error: String(error) };
  } catch {
    return SERVER_STOPPED;
  }
};
