import type { Call } from './call.ts';

/**
 * Starts readers whose requests a later step of the call is going to make, so that they share a round trip with the current
 * step. The later step calls its reader as usual: the call remembers each response, and each failure too, so that step also
 * reports what went wrong.
 *
 * A node gets three requests at a time, so name the largest first, which is usually the inventory.
 *
 * @example readEarly(call, readInventory, guestCoverage);
 */
export function readEarly(call: Call, ...readers: readonly ((call: Call) => Promise<unknown>)[]): void {
  void Promise.allSettled(readers.map((read) => read(call)));
}

/** The release and the token's privileges, as readers for `readEarly`. */
export const readRelease = (call: Call): Promise<unknown> => call.release();
export const readPrivileges = (call: Call): Promise<unknown> => call.rights.listed();
