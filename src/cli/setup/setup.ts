import { EXIT, type ExitCode } from '../exit-codes.ts';
import { askConnection } from './ask-connection.ts';
import { askSecret, askToken, type TokenAnswers } from './ask-token.ts';
import { configureClients } from './configure-clients.ts';
import { Cancelled, type Dialog, terminalDialog } from './dialog.ts';
import { verify } from './verify.ts';
import { writeEnvFile } from './write-env-file.ts';

/**
 * `mcp-proxmox setup`: an interactive wizard that takes the user from a URL to a configured client. It shows every change and asks
 * before writing, and never changes anything on the cluster.
 */
export async function runSetup(): Promise<ExitCode> {
  if (process.stdin.isTTY !== true || process.stdout.isTTY !== true) {
    process.stderr.write(
      'mcp-proxmox setup: this command is interactive and needs a terminal. Without one, write the settings file yourself (see .env.example), then:\n' +
        '  mcp-proxmox check --settings FILE\n  mcp-proxmox client-config CLIENT --settings FILE --write\n',
    );
    return EXIT.usage;
  }
  const ui = terminalDialog();
  try {
    return await runWizard(ui);
  } catch (thrown) {
    if (!(thrown instanceof Cancelled)) throw thrown;
    ui.outro('Stopped. Nothing more was written.');
    return EXIT.failed;
  }
}

async function runWizard(ui: Dialog): Promise<ExitCode> {
  ui.intro('mcp-proxmox setup: you see every change before it is written, and nothing on the cluster is changed');
  let connection = await askConnection(ui, Date.now);
  let token = await askToken(ui, undefined);
  for (;;) {
    const { exit, reasons } = await verify(ui, variablesOf(connection, token));
    if (exit === EXIT.ok) {
      ui.success('The token is set up correctly: it sees everything it should, and has no extra privileges.');
      break;
    }
    ui.warn(reasons.join('; '));
    const next = await ui.choose(
      exit === EXIT.unreachable ? 'The check failed. What next?' : 'It works, but the check found problems. What next?',
      [
        { value: 'again', label: 'Check again', hint: 'after a change on the cluster' },
        { value: 'go', label: exit === EXIT.unreachable ? 'Keep the settings anyway' : 'Continue' },
        { value: 'secret', label: 'Enter the secret again' },
        { value: 'token', label: 'Enter another token' },
        { value: 'connection', label: 'Enter another URL' },
      ],
      exit === EXIT.unreachable ? 'secret' : 'go',
    );
    if (next === 'go') break;
    if (next === 'secret') token = { id: token.id, secret: await askSecret(ui) };
    if (next === 'token') token = await askToken(ui, token.id);
    if (next === 'connection') connection = await askConnection(ui, Date.now);
  }
  const file = await writeEnvFile(ui, variablesOf(connection, token));
  if (file === undefined) {
    ui.outro('Nothing was written.');
    return EXIT.ok;
  }
  await configureClients(ui, file);
  ui.info(`For the full report, with optional privileges: mcp-proxmox check --settings ${file}`);
  ui.outro('Done. Ask your assistant: how is my cluster doing?');
  return EXIT.ok;
}

function variablesOf(connection: Awaited<ReturnType<typeof askConnection>>, token: TokenAnswers): Record<string, string> {
  return { ...connection, PROXMOX_TOKEN_ID: token.id, PROXMOX_TOKEN_SECRET: token.secret.reveal() };
}
