/**
 * Links journal lines to the task that logged them. A task's worker logs its errors without naming its guest, but the task's
 * id (UPID) holds both the worker's PID and the guest, and is in the journal too.
 */

import { groupBy } from '../util/collections/group-by.ts';
import { backupStepIn, isTaskLine } from './line-shape.ts';
import type { Bucket } from './tally.ts';

/** Captures `end task `, the UPID, and within it the PID and start time (both in hex), the type and the id. */
const UPID = /(end task )?(UPID:[^:]+:([\dA-F]{8}):[\dA-F]{8,9}:([\dA-F]{8}):([^:]+):([^:]*):)/;
/** Every process that reads a file such as storage.cfg repeats what is wrong with it, whichever guest it works for. */
const SHARED_FILE_ERROR = /^file \/etc\/pve\/\S+\.cfg line \d/;
/** A UPID has whole seconds, and a worker can log before its parent does. */
const TOLERANCE_SECONDS = 1;
/** How many of the newest lines about tasks are read. Each must be redacted before its UPID can be read, which is costly. */
const MAX_TASK_LINES = 20_000;

interface Worker {
  /** The result of {@link processKey}. */
  readonly process: string;
  readonly from: number;
  /** When the task ended. After that, the same PID can be another process. */
  to: number;
  readonly vmid: number | undefined;
}

/** Returns a task's id as a VMID, if it is one. Ceph's tasks are excluded, because an OSD's number can look like a VMID. */
export function guestOfTask(type: string | undefined, id: string | undefined): number | undefined {
  return !type?.startsWith('ceph') && /^[1-9]\d{2,8}$/.test(id ?? '') ? Number(id) : undefined;
}

/**
 * Returns the same buckets, with the task of those that a worker logged.
 *
 * @param buckets oldest first
 */
export function withTasks(buckets: readonly Bucket[]): readonly Bucket[] {
  const workersByProcess = groupBy(findWorkers(buckets), ({ process }) => process);
  // A backup job's worker takes one guest after the other.
  const beingBackedUp = new Map<Worker, number | undefined>();
  return buckets.map((bucket) => {
    const { template, first, pid } = bucket;
    if (pid === undefined || SHARED_FILE_ERROR.test(template.text)) return bucket;
    const worker = workersByProcess.get(processKey(bucket, pid))?.findLast(({ from, to }) => from <= first && first <= to);
    // A line that announces a task keeps its own guest: the worker of a task for many guests starts a task for each.
    if (worker === undefined || isTaskLine(template.text)) return bucket;
    const step = backupStepIn(template.text);
    if (step === 'begins') beingBackedUp.set(worker, template.vmid);
    const vmid = worker.vmid ?? beingBackedUp.get(worker);
    if (step === 'ends') beingBackedUp.delete(worker);
    return { ...bucket, task: { vmid } };
  });
}

function findWorkers(buckets: readonly Bucket[]): readonly Worker[] {
  const byUpid = new Map<string, Worker>();
  const taskLines = buckets.filter(({ pid, template }) => pid !== undefined && isTaskLine(template.text));
  for (const bucket of taskLines.slice(-MAX_TASK_LINES)) {
    const [, isEnd, upid, pid = '', start = '', type, id] = UPID.exec(bucket.message.abridged) ?? [];
    if (upid === undefined) continue;
    const worker = byUpid.get(upid) ?? {
      process: processKey(bucket, Number.parseInt(pid, 16)),
      from: Math.min(Number.parseInt(start, 16), bucket.first) - TOLERANCE_SECONDS,
      to: Number.POSITIVE_INFINITY,
      vmid: guestOfTask(type, id),
    };
    if (isEnd !== undefined) worker.to = bucket.first + TOLERANCE_SECONDS;
    byUpid.set(upid, worker);
  }
  return [...byUpid.values()];
}

function processKey({ boot, template }: Bucket, pid: number): string {
  return `${boot} ${template.program} ${pid}`;
}
