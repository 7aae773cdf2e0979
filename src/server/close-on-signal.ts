import { constants } from 'node:os';

/**
 * On a signal to stop, runs `close` before the process ends, so that pending requests can finish. Otherwise the next process
 * would count them as lost, and after two of those it stops asking a healthy node. A second signal ends the process at once.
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
      // PID 1 in a container survives the signal, and would go on without its connections. So exit with the signal's usual
      // code.
      process.exit(128 + constants.signals[signal]);
    });
  }
  for (const signal of signals) process.on(signal, stop);
  return restore;
}
