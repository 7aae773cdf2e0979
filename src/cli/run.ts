import net from 'node:net';
import manifest from '../../package.json' with { type: 'json' };
import { LIMIT_MS } from '../util/time/limits.ts';
import { setInvocation } from '../util/words/own-command.ts';
import { EXIT } from './exit-codes.ts';
import { invocationOf, thisInstallation } from './installation.ts';

/** Checks the version of Node.js, runs the command, and sets the exit code of the process. */
export async function run(argv: readonly string[]): Promise<void> {
  // A client or cron may use an older Node.js than the build did, which would start and then fail in the middle of a call.
  // Only the major version is compared, so that upgrading this program doesn't stop a scheduled report that works.
  const minimumVersion = manifest.engines.node.replace('>=', '');
  if (Number.parseInt(process.versions.node, 10) < Number.parseInt(minimumVersion, 10)) {
    process.stderr.write(
      `mcp-proxmox: Node.js ${minimumVersion} or newer is needed; ${process.execPath} is ${process.versions.node}.\n`,
    );
    process.exitCode = EXIT.failed;
    return;
  }
  // The default reaches every connection, also those of `fetch`, which has no option for it. A longer one in NODE_OPTIONS stays.
  net.setDefaultAutoSelectFamilyAttemptTimeout(
    Math.max(net.getDefaultAutoSelectFamilyAttemptTimeout(), LIMIT_MS.connectToAddress),
  );
  setInvocation(invocationOf(thisInstallation(), argv));
  // Imported only now, because the commands' texts include the invocation, which is how the user starts this program.
  const { runCommand } = await import('./commands.ts');
  process.exitCode = await runCommand(argv);
}
