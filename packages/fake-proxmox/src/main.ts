/** The entry point for `npm start`. */
import { start, USAGE } from './start.ts';

try {
  const started = await start(process.argv.slice(2), import.meta.dirname);
  process.stdout.write(started?.introduction ?? USAGE);
} catch (thrown) {
  process.stderr.write(`fake-proxmox: ${thrown instanceof Error ? thrown.message : String(thrown)}\n`);
  process.exitCode = 1;
}
