// Builds dist/ whenever npm installs or packs this folder: dist/ isn't in git, so without this an install would have no command.
// `npm run setup`, `npm run demo` and `npm test` start here too, so that they work in a fresh clone and after `git pull`.
import { spawnSync } from 'node:child_process';
import { existsSync, lstatSync, mkdirSync, readFileSync, realpathSync, unlinkSync } from 'node:fs';
import { basename, join } from 'node:path';
import { isBuilt } from './last-build.mjs';

const { env } = process;
const folder = realpathSync('.');
const isTemporaryClone = basename(folder).startsWith('git-clone');

const INSTALL_FLAGS =
  '--global=false --location=project --prefix . --include=dev --include=optional --ignore-scripts --no-audit --no-fund --loglevel=error';
const STACK_FRAME = /\s{2}at /;
const LINES_OF_CAUSE = 8;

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
function say(line) {
  process.stderr.write(`${line}\n`);
}

function runOrExit(command, advice) {
  // On Windows, only a shell can start npm.
  const { status, error, stdout, stderr } = spawnSync(command, { shell: true, env: { ...env, npm_config_dry_run: 'false' } });
  if (status === 0) return;
  const output = error?.message ?? `${stderr}${stdout}`;
  const cause = output.split('\n').filter((line) => line.trim() !== '' && !STACK_FRAME.test(line));
  cause.slice(0, LINES_OF_CAUSE).forEach(say);
  say(`\n${advice}`);
  if (existsSync('dist/mcp-proxmox.mjs')) say('The previous build is still in dist/.');
  process.exit(1);
}

/** Undefined if the file is missing or damaged. npm then repairs it, or says what is wrong with it. */
function readJson(file) {
  try {
    return JSON.parse(readFileSync(file, 'utf8'));
  } catch {
    return undefined;
  }
}

function isInstalled(path, { version, optional, link }) {
  const installed = readJson(join(path, 'package.json'));
  // The lock file lists the optional packages of every platform.
  if (installed === undefined) return optional === true;
  return link === true || installed.version === version;
}

/** Compares versions, because the lock file's date and text also change with our own version. */
function matchesLockFile() {
  const locked = readJson('package-lock.json')?.packages;
  if (locked === undefined) return false;
  const dependencies = Object.entries(locked).filter(([path]) => path.includes('node_modules/'));
  return dependencies.every(([path, entry]) => isInstalled(path, entry));
}

/** What the user's own `npm install` has just put here stays, even if their options made it differ from the lock file. */
function hasJustInstalled() {
  if (!['ci', 'install'].includes(env.npm_command) || env.npm_config_global === 'true') return false;
  return realpathSync(env.npm_config_local_prefix ?? '.') === folder;
}

function install(command) {
  say('Installing dependencies...');
  runOrExit(`${command} ${INSTALL_FLAGS}`, "The dependencies couldn't be installed. Fix the error above, and try again.");
}

/** npm only warns. Its engine-strict would also refuse versions that only the test tools exclude. */
function requireNode() {
  const needed = JSON.parse(readFileSync('package.json', 'utf8')).engines.node.replace('>=', '');
  if (process.versions.node.localeCompare(needed, 'en', { numeric: true }) >= 0) return;
  say(`Node.js ${needed} or newer is needed; this is ${process.versions.node}. Get it from https://nodejs.org`);
  process.exit(1);
}

function build() {
  say('Building...');
  runOrExit('node dev/build/build.mjs', 'The build failed. To reinstall the dependencies and build again, run: npm ci');
}

if (isTemporaryClone) undoGlobalLink();
requireNode();
// npm 10 runs this script despite --ignore-scripts, and every npm runs it twice in its temporary clone.
const isIgnored = env.npm_lifecycle_event === 'prepare' && env.npm_config_ignore_scripts === 'true';
const isWanted = !isIgnored && !(isTemporaryClone && existsSync('dist/mcp-proxmox.mjs'));
if (isWanted) {
  if (!existsSync('node_modules/tsdown')) install('npm ci');
  // This follows the lock file too, but doesn't begin by emptying node_modules.
  else if (!hasJustInstalled() && !matchesLockFile()) install('npm install --no-save --package-lock');
  if (!isBuilt()) build();
}
