/** Runs the MCP Inspector CLI, an independent client, against the built server and its demo cluster. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';

const golden = JSON.parse(readFileSync(new URL('../../test/contract/golden/tools.json', import.meta.url), 'utf8'));

/** The demo has a backup server, which adds its tools to the default ones. */
const DEMO_TOOLS = [...golden.default, 'get_backup_server', 'list_backup_snapshots', 'list_backup_server_tasks'];

const call = (name, ...args) => ['--method', 'tools/call', '--tool-name', name, ...args.flatMap((arg) => ['--tool-arg', arg])];
const strictList = (era) => ['--method', 'tools/list', '--strict', '--protocol-era', era];

/** With --strict, the Inspector exits with an error if a schema isn't portable across clients. */
const isPortable = ({ tools }, exit) => exit === 0 && tools.length > golden.default.length;

/**
 * Each check consists of the server's flags, the Inspector's flags, and a predicate for the Inspector's output (a result or an
 * error).
 */
const CHECKS = {
  'the default tools, all of them read-only': [
    [],
    ['--method', 'tools/list'],
    ({ tools }) =>
      JSON.stringify(tools.map(({ name }) => name)) === JSON.stringify(DEMO_TOOLS) &&
      tools.every(({ annotations }) => annotations.readOnlyHint === true && annotations.destructiveHint === false),
  ],
  'all schemas, for older clients': [['--toolsets', 'all'], strictList('legacy'), isPortable],
  'all schemas, for newer clients': [['--toolsets', 'all'], strictList('modern'), isPortable],
  'a list as text': [[], call('list_nodes'), ({ content }) => content[0].text.includes('pve1')],
  'a call with arguments': [[], call('get_guest_status', 'vmid=100'), ({ content }) => content[0].text.includes('dc01')],
  'the structured form': [
    ['--structured'],
    call('list_guests', 'limit=3'),
    ({ structuredContent }) => structuredContent.guests.length === 3 && structuredContent.cursor !== undefined,
  ],
  'a wrong argument': [[], call('list_guests', 'guest_type=vps'), ({ content }) => content[0].text.includes('Use qemu, lxc.')],
  'an unknown tool': [[], call('delete_guest', 'vmid=100'), ({ code }) => code === 'tool_not_found'],
};

/** @returns a message for each failed check */
export async function checkWithInspector(node, inspector, program) {
  const problems = [];
  for (const [what, [flags, args, isRight]] of Object.entries(CHECKS)) {
    const server = [process.execPath, program, '--demo', ...flags];
    const given = [inspector, '--cli', ...server, ...args, '--format', 'json', '--connect-timeout', '60000'];
    // If the result is an error, the Inspector exits with a non-zero code.
    const { stdout, stderr, code = 0 } = await promisify(execFile)(node, given, { timeout: 90_000 }).catch((error) => error);
    try {
      const { result, error } = JSON.parse(stdout || stderr.slice(stderr.indexOf('{"error"')));
      if (isRight(result ?? error, code)) continue;
      problems.push(`Inspector: ${what}: exit ${code}: ${stdout}${stderr}`.slice(0, 1_000));
    } catch (error) {
      problems.push(`Inspector: ${what}: ${error.message}: ${stdout}${stderr}`.slice(0, 1_000));
    }
  }
  const total = Object.keys(CHECKS).length;
  console.log(`Inspector: ${total - problems.length} of ${total} checks passed`);
  return problems;
}
