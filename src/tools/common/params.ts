import { z } from 'zod';

/** Parameters that mean the same in every tool. Descriptions are short, because they take up context in every conversation. */
export const node = z.string().min(1).max(64).describe('Node name');
const guestId = z.number().int().min(100).max(999_999_999);
export const vmid = guestId.describe('Guest id');
export const guestName = z.string().min(1).max(128).describe('Guest name, instead of vmid');
export const guestType = z.enum(['qemu', 'lxc']);
export const storage = z.string().min(1).max(100).describe('Storage id');
export const upid = z.string().min(10).max(400).describe('Task id (UPID)');
export const since = z.string().min(1).max(40).describe('ISO or relative time such as 24h, 7d');
export const until = z.string().min(1).max(40).describe('ISO or relative time');
export const grep = z.string().min(1).max(100);
export const service = z.string().min(1).max(100);
export const query = z.string().min(1).max(200);

/** The parameters that identify a guest. Node and type come from the inventory; any values supplied are only checked against it. */
export const guest = {
  vmid: vmid.optional(),
  name: guestName.optional(),
  node: node.describe('Auto-detected').optional(),
  guest_type: guestType.optional(),
};

/** Replaces `vmid` in tools that accept several guests. */
export const vmids = z.array(guestId).min(1).max(30).describe('One or more VMIDs').optional();
