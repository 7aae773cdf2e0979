import type { Guest } from './inventory.ts';

/** Formats a guest as `122 dc01`. */
export function labelOf({ vmid, name }: Pick<Guest, 'vmid' | 'name'>): string {
  return name === undefined ? String(vmid) : `${vmid} ${name}`;
}

/** Formats a guest as `122 (dc01)`, so that its name can't be mistaken for part of the sentence. */
export function labelInSentence({ vmid, name }: Pick<Guest, 'vmid' | 'name'>): string {
  return name === undefined ? String(vmid) : `${vmid} (${name})`;
}

/** Formats a VMID as `122 dc01`, or just `122` if the guest isn't in the list. */
export function labelled(vmid: number, guests: readonly Guest[]): string {
  return labelOf(guests.find((guest) => guest.vmid === vmid) ?? { vmid, name: undefined });
}

/** Formats a VMID as `122 (dc01)`, or just `122` if the guest isn't in the list. */
export function labelledInSentence(vmid: number, guests: readonly Guest[]): string {
  return labelInSentence(guests.find((guest) => guest.vmid === vmid) ?? { vmid, name: undefined });
}
