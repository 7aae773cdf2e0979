/**
 * Reports on each of several clusters. They take turns, so that each has its full time and memory holds one cluster's data
 * at a time. Each saves its page and sends its message as soon as it can.
 */

import { reportInternalError } from '../../api/internal-errors.ts';
import { ConfigErrors } from '../../config/config-error.ts';
import { narrowToCluster } from '../../config/one-cluster.ts';
import { systemClock, waitAtMost } from '../../util/time/clock.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';
import { EXIT, type ExitCode } from '../exit-codes.ts';
import { printOutput } from '../print-output.ts';
import { UnusableFile } from '../replace-file.ts';
import { planForCluster } from './flags.ts';
import { type Job, type Notify, type Result, reportOnCluster } from './one-report.ts';
import { createSharedRuntimes } from './runtimes.ts';
import type { Send } from './send-command.ts';
import { runStoppable } from './stopping.ts';
import { createTurns } from './turns.ts';

/** The run ends with the first of these that any cluster gave. */
const CODES_BY_PRECEDENCE: readonly ExitCode[] = [EXIT.usage, EXIT.failed, EXIT.unreachable, EXIT.critical];

interface ClusterResult extends Result {
  readonly notices: readonly string[];
  /** Prints a line that begins with the cluster's name. */
  readonly printLine: Notify;
}

interface Summary {
  readonly code: ExitCode;
  /** True if no cluster had news to print, or an error. */
  readonly isSilent: boolean;
}

/** @param job has the settings of all clusters, and the plan as the flags give it */
export async function reportOnEachCluster(job: Omit<Job, 'notify' | 'openRuntime'>): Promise<Summary> {
  const runtimes = createSharedRuntimes(job.settings);
  const takeTurn = createTurns(systemClock);
  const send = job.send && oneAtATime(job.send);

  async function reportOn(cluster: string, position: number): Promise<ClusterResult> {
    const notices: string[] = [];
    const printLine: Notify = (line) => job.printLine(`${cluster}: ${line}`);
    const result = await takeTurn((noteStep) =>
      reportOnCluster({
        settings: narrowToCluster(job.settings, cluster),
        plan: planForCluster(job.plan, cluster, position === 0),
        send,
        notify: (line) => void notices.push(line),
        printLine,
        openRuntime: (settings) => runtimes.open(settings, noteStep),
      }),
    );
    return { ...result, notices, printLine };
  }

  const reportOnAll = (): Promise<readonly ClusterResult[]> =>
    printInOrder([...job.settings.clusters.keys()].map(reportOn), job.plan.json === true).finally(runtimes.close);
  const results = await runStoppable(reportOnAll, runtimes.close);
  const codes = results.map(exitCodeOf);
  return { code: CODES_BY_PRECEDENCE.find((code) => codes.includes(code)) ?? EXIT.ok, isSilent: results.every(isSilent) };
}

/** Keeps two runs of the command apart, as it may append to a file. One that hangs holds up no other. */
function oneAtATime(send: Send): Send {
  const takeTurn = createTurns(systemClock);
  return (message) => takeTurn(() => send(message));
}

/** Prints the results in the order of the settings, except that one which takes much longer comes after the others. */
function printInOrder(pending: readonly Promise<ClusterResult>[], isJson: boolean): Promise<readonly ClusterResult[]> {
  let separator = '';

  /** Returns the result, with one more error if it couldn't be printed. The other clusters' reports then still go on. */
  function print(result: ClusterResult): ClusterResult {
    const errors = [...result.errors];
    if (result.output) {
      try {
        printOutput(separator + result.output);
      } catch (thrown) {
        errors.push(thrown);
      }
      separator = isJson ? '' : '\n';
    }
    if (!isSilent(result)) result.notices.forEach(result.printLine);
    if (errors.length > 0) printError(errors[0], result.printLine);
    return { ...result, errors };
  }

  async function printAfter(earlier: Promise<unknown>, report: Promise<ClusterResult>): Promise<ClusterResult> {
    const result = await report;
    // Print it on a signal too: its page is saved, so no later run would repeat its news.
    await runStoppable(
      () => waitAtMost(systemClock, LIMIT_MS.printInOrder, earlier),
      async () => void print(result),
    );
    return print(result);
  }

  const printed: Promise<ClusterResult>[] = [];
  for (const report of pending) printed.push(printAfter(printed.at(-1) ?? Promise.resolve(), report));
  return Promise.all(printed);
}

function isSilent({ output, errors }: Result): boolean {
  return output === undefined && errors.length === 0;
}

function printError(thrown: unknown, printLine: Notify): void {
  if (thrown instanceof ConfigErrors || thrown instanceof UnusableFile) {
    printLine(thrown.message);
    return;
  }
  printLine('the report has failed');
  reportInternalError(thrown);
}

function exitCodeOf({ code, errors }: Result): ExitCode {
  if (errors.length === 0) return code;
  return errors[0] instanceof ConfigErrors ? EXIT.usage : EXIT.failed;
}
