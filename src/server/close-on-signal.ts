import { constants } from 'node:os';

/**
 * Lets a process that is told to stop wait for its pending requests. Otherwise the next process would count them as lost, and two
 * of those shut a healthy node out. A second signal ends the process at once.
 *
 * @returns a function that restores the usual handling
 */
export function closeOnSignal(
  close: () => Promise<unknown>,
  signals: readonly NodeJS.Signals[] = ['SIGTERM', 'SIGHUP', 'SIGINT'],
): () => void {
  function restore(): void {
    for (const signal of signals) process.off(signal, stop);
  }
  function stop(signal: NodeJS.Signals): void {
    restore();
    void close().finally(() => {
      process.kill(process.pid, signal);
      // A container's first process survives that, and would go on without its connections.
      process.exit(128 + constants.signals[signal]);
    });
  }
  for (const signal of signals) process.on(signal, stop);
  return restore;
}
