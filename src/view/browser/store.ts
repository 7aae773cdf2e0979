import { answerOf, type Failure, isFailed, NOT_DELIVERED, type Question, type Replies, type Reply } from '../answers.ts';
import type { Ask } from './source.ts';

type Questions = Readonly<Record<string, Question>>;

/** Keeps the replies to the views' questions. */
export interface Store {
  /** Returns the replies so far, and asks the questions that are new. */
  repliesTo(questions: Questions): Replies;
  /** Asks again. An answer stays if its refresh fails; the failure is then returned. */
  refresh(questions: Questions): Promise<Failure | undefined>;
}

/** @param changed called whenever a reply arrives */
export function createStore(ask: Ask, changed: (reply: Reply) => void): Store {
  // A key without a value marks a question whose first reply is pending.
  const replies = new Map<string, Reply>();

  async function read(question: Question): Promise<Failure | undefined> {
    const key = JSON.stringify(question);
    if (!replies.has(key)) replies.set(key, undefined);
    const reply = await ask(question);
    if (isFailed(reply) && answerOf(replies.get(key)) !== undefined) return reply;
    replies.set(key, reply);
    changed(reply);
    return undefined;
  }

  function replyTo(question: Question): Reply {
    const key = JSON.stringify(question);
    if (!replies.has(key)) void read(question);
    return replies.get(key);
  }

  return {
    repliesTo: (questions) => Object.fromEntries(Object.entries(questions).map(([name, question]) => [name, replyTo(question)])),
    refresh: async (questions) => (await Promise.all(Object.values(questions).map(read))).find(Boolean),
  };
}

export const REFRESHING = 'Refreshing …';

/** The notice after a refresh. A tool's own error is left out, because its advice is for a model. */
export function noticeAfter(failure: Failure | undefined): string {
  if (failure === undefined) return '';
  const notice = "Couldn't refresh. Showing the previous data.";
  return failure.kind === NOT_DELIVERED ? `${notice} ${failure.error}` : notice;
}
