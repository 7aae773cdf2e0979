import { textOf } from './guest-builder.ts';
import { hex } from './random.ts';
import type { DemoGuest } from './types.ts';
import { HOUR } from './units.ts';

/** These guests are older than the update, and have been changed since. So their `rtime` is later than their backups. */
const CHANGED: readonly number[] = [100, 104, 120, 203];

/** In 9.3, a guest gets a uid with the first change to its configuration. */
export function withUid(guest: DemoGuest, now: number): DemoGuest {
  if (!CHANGED.includes(guest.vmid)) return guest;
  const registration = { uid: hex(`uid/${guest.vmid}`, 20), rtime: (now - HOUR) * 1000 };
  const { config } = guest.detail;
  const added = `rtime=${registration.rtime},uid=${registration.uid}`;
  const earlier = textOf(config, 'meta');
  const meta = earlier === undefined ? added : `${earlier},${added}`;
  return { ...guest, registration, detail: { ...guest.detail, config: { ...config, meta } } };
}
