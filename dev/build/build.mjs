// Builds dist/. tsdown's own command would warn that its later releases need a newer Node.js than this project does.
import { readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { hashOfSources, recordBuild } from './last-build.mjs';

/** Schedulers and clients run dist/, so only a finished build replaces it. */
const DRAFT = 'dist/.draft';

/** Moves single files, because Windows can't rename a folder that is in use. The commands go last, after what they import. */
function moveDraftIntoPlace() {
  const built = readdirSync(DRAFT);
  const commands = built.filter((name) => name.startsWith('mcp-proxmox'));
  const parts = built.filter((name) => !commands.includes(name));
  for (const name of [...parts, ...commands]) renameSync(join(DRAFT, name), join('dist', name));
  const outdated = readdirSync('dist').filter((name) => !built.includes(name));
  for (const name of outdated) rmSync(join('dist', name), { recursive: true });
}

try {
  const sources = hashOfSources();
  // Loading fails if this platform's part of the bundler isn't installed.
  const { build } = await import('tsdown');
  await build({ logLevel: 'warn', failOnWarn: true, outDir: DRAFT });
  // After a warning, tsdown only sets the exit code.
  if (!process.exitCode) {
    moveDraftIntoPlace();
    recordBuild(sources);
  }
} catch (thrown) {
  process.stderr.write(`${thrown.message}\n`);
  process.exitCode = 1;
} finally {
  rmSync(DRAFT, { recursive: true, force: true });
}
