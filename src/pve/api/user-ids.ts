import { textOf } from '../../api/lenient.ts';
import { repairMojibake } from '../../redact/plain-text.ts';

/**
 * Reads a field that contains a user's id, such as `userid` or `upid`. Proxmox VE reads names from its files as bytes and encodes
 * those once more, so `müller` arrives as `mÃ¼ller`. A request must name the user as the files do.
 */
export function userIdOf(value: unknown): string | undefined {
  const text = textOf(value);
  return text && repairMojibake(text);
}
