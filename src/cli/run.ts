import manifest from '../../package.json' with { type: 'json' };
import { setInvocation } from '../util/words/own-command.ts';
import { EXIT } from './exit-codes.ts';
import { invocationOf, thisInstallation } from './installation.ts';

/** Runs the program as this process. The commands are loaded last, because their texts name the program. */
export async function run(argv: readonly string[]): Promise<void> {
  // A client or cron may use another Node.js than the build did. An old one would start, and then fail in the middle of a call.
  // Only the major version counts, so that an upgrade stops no scheduled report that works.
  const minimumVersion = manifest.engines.node.replace('>=', '');
  if (Number.parseInt(process.versions.node, 10) < Number.parseInt(minimumVersion, 10)) {
    process.stderr.write(
      `mcp-proxmox: Node.js ${minimumVersion} or newer is needed; ${process.execPath} is ${process.versions.node}.\n`,
    );
    process.exitCode = EXIT.failed;
    return;
  }
  setInvocation(invocationOf(thisInstallation(), argv));
  const { runCommand } = await import('./commands.ts');
  process.exitCode = await runCommand(argv);
}
