import type { Clock } from '../../util/time/clock.ts';
import { MINUTE } from '../../util/time/durations.ts';
import { answerOf, type Failure, isFailed, NOT_DELIVERED, type Question, type Replies, type Reply } from '../answers.ts';
import type { ReadState } from '../read-state.ts';
import type { Ask } from './source.ts';

type Questions = Readonly<Record<string, Question>>;

/** How long a reply is reused, or a request is waited for, before a view that opens asks again. */
const REUSED_MS = MINUTE * 1000;

/** Keeps the replies to the views' questions. It never asks on a timer, because a health check wakes disks. */
export interface Store {
  /** Begins a visit to a view, in which each question whose reply is old or has failed is asked once more. */
  beginVisit(): void;
  /** Returns the replies so far, and asks the questions that are due. */
  repliesTo(questions: Questions): Replies;
  /** Asks again, however recent the replies are. An answer stays if its refresh fails. */
  refresh(questions: Questions): void;
  stateOf(questions: Questions): ReadState;
}

/** Times are by the date, because a stopwatch can stand still while a laptop sleeps. */
interface Entry {
  reply?: Reply;
  /** When the request for `reply` was sent. */
  readAt?: number;
  /** Why the latest request couldn't replace the answer. */
  failure?: Failure;
  /** When the request that is still awaited was sent. */
  pending?: { readonly sentAt: number };
}

/** A time in the future isn't recent: the clock was set back since, by an unknown amount. */
function isRecent(clock: Clock, at: number | undefined): boolean {
  if (at === undefined) return false;
  const ageMs = clock.now() - at;
  return ageMs >= 0 && ageMs <= REUSED_MS;
}

function isDue(clock: Clock, { reply, readAt, failure }: Entry): boolean {
  return failure !== undefined || isFailed(reply) || !isRecent(clock, readAt);
}

/** @param changed called whenever a reply arrives */
export function createStore(clock: Clock, ask: Ask, changed: (reply: Reply) => void): Store {
  const entries = new Map<string, Entry>();
  const visited = new Set<Entry>();

  function entryOf(question: Question): Entry {
    const key = JSON.stringify(question);
    const entry = entries.get(key) ?? {};
    entries.set(key, entry);
    return entry;
  }

  function isSettled(question: Question): boolean {
    return question.isAskedOnce === true && answerOf(entryOf(question).reply) !== undefined;
  }

  async function read(question: Question): Promise<void> {
    const entry = entryOf(question);
    if (isSettled(question) || isRecent(clock, entry.pending?.sentAt)) return;
    const request = { sentAt: clock.now() };
    entry.pending = request;
    const reply = await ask(question);
    // A later request has taken this one's place.
    if (entry.pending !== request) return;
    entry.pending = undefined;
    if (isFailed(reply) && answerOf(entry.reply) !== undefined) entry.failure = reply;
    else Object.assign(entry, { reply, readAt: request.sentAt, failure: undefined });
    changed(reply);
  }

  function replyTo(question: Question): Reply {
    const entry = entryOf(question);
    if (!visited.has(entry) && isDue(clock, entry)) void read(question);
    visited.add(entry);
    return entry.reply;
  }

  function stateOf(questions: Questions): ReadState {
    const shown = Object.values(questions)
      .filter((question) => !isSettled(question))
      .map(entryOf)
      .filter(({ reply }) => reply !== undefined);
    const ages = shown.flatMap(({ reply, readAt }) =>
      readAt === undefined || isFailed(reply) ? [] : Math.abs(clock.now() - readAt) / 1000,
    );
    // Without its main answer a view shows no data, even if another view has left it a reply, such as the health check's.
    const [mainReply] = Object.values(questions).map((question) => entryOf(question).reply);
    const isEmpty = ages.length === 0 || (isFailed(mainReply) && mainReply.kind === NOT_DELIVERED);
    return {
      age: isEmpty ? undefined : Math.max(...ages),
      isRefreshing: shown.some(({ pending }) => pending !== undefined),
      failure: isEmpty ? undefined : shown.map(({ failure }) => failure).find(Boolean),
    };
  }

  return {
    beginVisit: () => visited.clear(),
    repliesTo: (questions) => Object.fromEntries(Object.entries(questions).map(([name, question]) => [name, replyTo(question)])),
    refresh(questions) {
      for (const question of Object.values(questions)) void read(question);
    },
    stateOf,
  };
}
