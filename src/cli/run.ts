import { setInvocation } from '../util/words/own-command.ts';
import { invocationOf, thisInstallation } from './installation.ts';

/** Runs the program as this process. The commands are loaded last, because their texts name the program. */
export async function run(argv: readonly string[]): Promise<void> {
  setInvocation(invocationOf(thisInstallation(), argv));
  const { runCommand } = await import('./commands.ts');
  process.exitCode = await runCommand(argv);
}
