/**
 * Maps USB devices to their ports. A guest's configuration names a USB device by `vendor:product`, and the kernel names it
 * by its port.
 */

import { matchBucket } from './guests-of-lines.ts';
import type { Bucket } from './tally.ts';

const FOUND = /^usb ([\d.-]+): New USB device found, idVendor=(\w{4}), idProduct=(\w{4})/;
const GONE = /^usb ([\d.-]+): USB disconnect/;

interface Sighting {
  readonly id: string;
  readonly boot: number;
  readonly isGone: boolean;
}

/**
 * The port at which each id was last found. An id that two devices share has none: the journal doesn't say which one a guest got.
 *
 * @param buckets oldest first
 */
export function usbPortsIn(buckets: readonly Bucket[]): ReadonlyMap<string, string> {
  const deviceByPort = new Map<string, Sighting>();
  const portById = new Map<string, string>();
  const ambiguousIds = new Set<string>();
  for (const bucket of buckets) {
    const [, disconnectedPort = ''] = matchBucket(bucket, 'kernel', GONE);
    const disconnected = deviceByPort.get(disconnectedPort);
    if (disconnected !== undefined) deviceByPort.set(disconnectedPort, { ...disconnected, isGone: true });

    const [, port, vendor, product] = matchBucket(bucket, 'kernel', FOUND);
    if (port === undefined) continue;
    const id = `${vendor}:${product}`;
    deviceByPort.delete(port);
    const hasTwin = [...deviceByPort.values()].some((other) => other.id === id && other.boot === bucket.boot && !other.isGone);
    if (hasTwin) ambiguousIds.add(id);
    deviceByPort.set(port, { id, boot: bucket.boot, isGone: false });
    portById.set(id, port);
  }
  return new Map([...portById].filter(([id, port]) => !ambiguousIds.has(id) && deviceByPort.get(port)?.id === id));
}
