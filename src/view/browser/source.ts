import type { Clock } from '../../util/time/clock.ts';
import { NOT_DELIVERED, type Question, type Reply, record } from '../answers.ts';

/** Makes a tool call on behalf of a view. */
export type Ask = (question: Question) => Promise<Reply>;

/** A call takes at most 20 s, but may first queue behind others in the browser. */
const PATIENCE_MS = 60_000;

const SERVER_STOPPED: Reply = {
  error: 'The server for this page has stopped. Run the view command again, and use the address that it prints.',
  kind: NOT_DELIVERED,
};

const SERVER_SILENT: Reply = {
  error: "The server for this page doesn't respond. Try again, or restart the view command.",
  kind: NOT_DELIVERED,
};

/** Sends the tool call to the server that served the page. It gives up on a server that hangs, which frees the connection. */
export async function askServer(clock: Clock, { tool, args }: Question): Promise<Reply> {
  const patience = new AbortController();
  const cancelTimer = clock.after(PATIENCE_MS, () => patience.abort());
  try {
    const response = await fetch('call', {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ tool, args }),
      signal: patience.signal,
    });
    const { answer, error, kind } = record(await response.json());
    if (answer !== undefined) return { answer: record(answer) };
    // Replace a timeout's own text, which tells a model which tool to call next.
    if (kind === 'timeout') return { error: 'No answer came in time.' };
    return error === undefined ? SERVER_STOPPED : { error: String(error) };
  } catch {
    return patience.signal.aborted ? SERVER_SILENT : SERVER_STOPPED;
  } finally {
    cancelTimer();
  }
}
