import pLimit, { type LimitFunction } from 'p-limit';

/** Runs `work` once the queue of its key, such as a node, has a free place. */
export type Queues = <T>(key: string, work: () => Promise<T>) => Promise<T>;

/** @param placesFor how many can run at once in a key's queue. It is asked again whenever one has ended. */
export function createQueues(placesFor: (key: string) => number): Queues {
  const queues = new Map<string, LimitFunction>();
  return (key, work) => {
    const queue = queues.get(key) ?? pLimit(placesFor(key));
    queues.set(key, queue);
    return queue(() => work().finally(() => resize(queue, placesFor(key))));
  };
}

export function resize(queue: LimitFunction, places: number): void {
  // Setting it schedules a task, even if nothing changes.
  if (queue.concurrency !== places) queue.concurrency = places;
}
