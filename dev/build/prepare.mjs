// Builds dist/ whenever npm installs or packs this folder: dist/ isn't in git, so without this an install would have no command.
// `npm run setup` and `npm run demo` start here too, so that they work in a fresh clone.
import { execSync } from 'node:child_process';
import { existsSync, lstatSync, mkdirSync, realpathSync, unlinkSync } from 'node:fs';
import { basename, join } from 'node:path';

const { env } = process;
const folder = realpathSync('.');
const isTemporaryClone = basename(folder).startsWith('git-clone');

/**
 * `npm install --global git+URL` passes --global on to the install that should fetch the build tools. That install fetches nothing,
 * and instead links npm's temporary clone into the global folder, where the package would vanish with the clone.
 */
function undoGlobalLink() {
  const modules = join(env.npm_config_global_prefix ?? '', process.platform === 'win32' ? '' : 'lib', 'node_modules');
  const installed = join(modules, env.npm_package_name ?? '');
  if (!existsSync(installed) || !lstatSync(installed).isSymbolicLink() || realpathSync(installed) !== folder) return;
  unlinkSync(installed);
  mkdirSync(installed);
}

/** Output goes to stderr, because stdout belongs to `npm pack --json` and, under npx, to the protocol. */
function run(command) {
  execSync(command, { stdio: ['ignore', 2, 2], env: { ...env, npm_config_dry_run: 'false' } });
}

if (isTemporaryClone) undoGlobalLink();
// npm 10 runs this script despite --ignore-scripts, and every npm runs it twice in its temporary clone.
const isIgnored = env.npm_lifecycle_event === 'prepare' && env.npm_config_ignore_scripts === 'true';
const isWanted = !isIgnored && !(isTemporaryClone && existsSync('dist/mcp-proxmox.mjs'));
if (isWanted) {
  if (!existsSync('node_modules/tsdown'))
    run(
      'npm ci --global=false --location=project --prefix . --include=dev --include=optional --ignore-scripts --no-audit --no-fund',
    );
  run('node dev/build/build.mjs');
}
