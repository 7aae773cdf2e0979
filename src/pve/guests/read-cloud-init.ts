import { textOf } from '../../api/lenient.ts';
import type { Call } from '../api/call.ts';
import type { Guest } from '../inventory/inventory.ts';
import { hasCloudInitDrive } from './config-defaults.ts';
import type { GuestConfig } from './read-guest-config.ts';

/** Whether the guest is a VM with a cloud-init drive. */
export function hasCloudInit(guest: Guest, config: GuestConfig): boolean {
  return guest.type === 'qemu' && hasCloudInitDrive(config);
}

/** Returns a note if a VM has `ipconfigN` settings but no cloud-init drive, without which they never reach it. */
export function cloudInitNotes(guest: Guest, config: GuestConfig | undefined): readonly string[] {
  if (config === undefined || hasCloudInit(guest, config)) return [];
  const keys = [...config.values.keys()].filter((key) => /^ipconfig\d+$/.test(key)).sort();
  return keys.length === 0 ? [] : [`The VM has no cloud-init drive, so Proxmox VE doesn't pass ${keys.join(', ')} to it.`];
}

/**
 * Reads the cloud-init network data as it would be generated now. The user data isn't read, because older releases include the
 * password hash in it and the rest duplicates the guest's configuration.
 *
 * Source: GET /nodes/{node}/qemu/{vmid}/cloudinit/dump?type=network (VM.Audit).
 */
export async function readCloudInitNetwork(call: Call, { node, vmid }: Guest): Promise<string | undefined> {
  return textOf((await call.get('/nodes/{node}/qemu/{vmid}/cloudinit/dump', { node, vmid }, { type: 'network' })).data);
}
