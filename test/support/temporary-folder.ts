import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** Puts all of a test run's temporary files in one folder, which is deleted at the end. */
export default function setup(): () => void {
  const folder = mkdtempSync(join(tmpdir(), 'mcp-proxmox-tests-'));
  process.env['TMPDIR'] = folder;
  return () => rmSync(folder, { recursive: true, force: true });
}
