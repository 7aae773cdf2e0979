/** The wizard's steps for a new connection to its target, which is a cluster or a backup server. */

import { dirname } from 'node:path';
import { ConfigErrors } from '../../config/config-error.ts';
import { loadSettings } from '../../config/load-settings.ts';
import type { Settings } from '../../config/settings.ts';
import { parseTokenId, parseTokenSecret } from '../../config/token.ts';
import type { Environment } from '../../config/variables.ts';
import { logGrantLines } from '../../models/access/token-grants.ts';
import { Secret } from '../../redact/secret.ts';
import { userOf } from '../../util/words/user-id.ts';
import { EXIT } from '../exit-codes.ts';
import { askConnection, type BackupServerProposal, type ConnectionAnswers } from './ask-connection.ts';
import { type Dialog, SKIP, Skipped } from './dialog.ts';
import { preservedVariables, type SettingsFile, usesOnlySavedHosts, withAnswers } from './settings-file.ts';
import type { SetupTarget } from './setup-targets.ts';
import { askAboutSystemLog, reportSystemLogMismatch, type SystemLogChoice } from './system-log.ts';
import { SYSTEM_LOG_WEB_STEPS } from './token-steps.ts';
import { type ConnectionTestResult, isWorking, verifyConnection } from './verify.ts';

interface ConnectOptions {
  /** An earlier setup, whose proxy settings the test may need. */
  readonly saved: SettingsFile | undefined;
  readonly proposal?: BackupServerProposal;
}

export interface Connected {
  readonly target: SetupTarget;
  readonly variables: Environment;
  /** The result of the last test. Undefined if the user went on without one. */
  readonly checked: ConnectionTestResult | undefined;
  /** What the user must still do, such as run a command on the cluster. */
  readonly stepsLeft?: readonly string[];
}

/**
 * Asks for an address and a token, and tests them until they work or the user accepts them as they are.
 *
 * @throws Skipped only if the target is optional
 */
export async function connect(ui: Dialog, expectedTarget: SetupTarget, options: ConnectOptions): Promise<Connected> {
  let connection = await askConnection(ui, expectedTarget, options.proposal);
  let token = await askToken(ui, connection.target);
  for (;;) {
    const { target } = connection;
    const variables = toVariables(target, connection, token);
    if (!connection.responds) return { target, variables, checked: undefined };

    const testResult = await testAnswers(ui, target, variables, options.saved);
    const stepsLeft = reportSystemLogMismatch(ui, token, testResult.readsSystemLog);
    const connected = { target, variables, checked: testResult, stepsLeft };
    if (testResult.exit === EXIT.ok) {
      announceSuccess(ui, testResult, stepsLeft.length > 0);
      return connected;
    }

    switch (await askNextStep(ui, target, testResult)) {
      case 'skip':
        throw new Skipped();
      case 'go':
        return connected;
      case 'again':
        break;
      case 'secret':
        token = { ...token, secret: await askSecret(ui) };
        break;
      case 'token':
        token = await askToken(ui, target, token.id);
        break;
      case 'connection':
        connection = await askConnection(ui, expectedTarget, options.proposal);
        break;
      /** The user says that the address is a backup server's, which `orElse` is the target for. */
      case 'other':
        connection = { ...connection, target: target.orElse ?? target };
        break;
    }
    // A cluster's token doesn't work on a backup server, or the other way round.
    const hasProductChanged = connection.target !== target;
    if (hasProductChanged) token = await askToken(ui, connection.target);
  }
}

function announceSuccess(ui: Dialog, testResult: ConnectionTestResult, lacksSystemLog: boolean): void {
  const opening = lacksSystemLog ? 'Apart from the system log, the' : 'The';
  const reach = testResult.scope === undefined ? 'sees everything it should' : 'sees its own guests';
  if (testResult.writePrivileges?.length) ui.info(`${opening} token ${reach}, but it isn't read-only.`);
  else ui.success(`${opening} token is set up correctly: it ${reach}, and has no extra privileges.`);
}

/** Turns the user's answers into settings. @throws ConfigErrors */
export function loadAnswers(
  { product }: SetupTarget,
  variables: Environment,
  saved: SettingsFile | undefined,
): Promise<Settings> {
  // A proxy's credentials are sent only to the address for which they were saved.
  const proxyVariables =
    saved !== undefined && usesOnlySavedHosts(saved, product, variables) ? preservedVariables(saved, product) : {};
  return loadSettings({ env: { ...proxyVariables, ...variables }, ...(saved && { cwd: dirname(saved.path) }) });
}

export async function testAnswers(
  ui: Dialog,
  target: SetupTarget,
  variables: Environment,
  saved: SettingsFile | undefined,
): Promise<ConnectionTestResult> {
  try {
    return await verifyConnection(ui, await loadAnswers(target, variables, saved));
  } catch (thrown) {
    if (!(thrown instanceof ConfigErrors)) throw thrown;
    ui.warn(thrown.message);
    return { exit: EXIT.usage, reasons: [thrown.message] };
  }
}

/** The choices after a failed test. `go` keeps the settings as they are, and `other` treats the address as a backup server's. */
type NextStep = 'again' | 'go' | 'secret' | 'token' | 'connection' | 'other' | 'skip';

/** Returns the choice to preselect. `EXIT.failed` means that the token was accepted, but the check found problems. */
function suggestNextStep({ exit, isRefused, hasNoPermissions }: ConnectionTestResult): NextStep {
  if (hasNoPermissions === true) return 'again';
  if (exit === EXIT.failed) return 'go';
  return isRefused === true ? 'secret' : 'connection';
}

function askNextStep(ui: Dialog, { host, isOptional, orElse }: SetupTarget, testResult: ConnectionTestResult): Promise<NextStep> {
  const works = isWorking(testResult);
  const isProductConfirmed = testResult.exit === EXIT.failed;
  return ui.choose<NextStep>(
    works ? 'It works, but the check found problems. What next?' : 'The check failed. What next?',
    [
      { value: 'again', label: 'Check again', hint: `after a change on the ${host}` },
      { value: 'go', label: works ? 'Continue' : 'Keep the settings anyway' },
      { value: 'secret', label: 'Enter the secret again' },
      { value: 'token', label: 'Enter another token' },
      { value: 'connection', label: 'Enter another URL' },
      // Behind a proxy, a backup server can't be auto-detected, so the user must say so.
      ...(orElse === undefined || isProductConfirmed ? [] : [{ value: 'other', label: 'It is a Backup Server' } as const]),
      ...(isOptional ? [SKIP] : []),
    ],
    suggestNextStep(testResult),
  );
}

function toVariables({ product }: SetupTarget, { variables }: ConnectionAnswers, token: TokenAnswers): Environment {
  return withAnswers({}, product, { ...variables, TOKEN_ID: token.id, TOKEN_SECRET: token.secret.reveal() });
}

export interface TokenAnswers extends SystemLogChoice {
  readonly secret: Secret;
}

/** Asks for the token, and shows how to create one. */
export async function askToken(ui: Dialog, target: SetupTarget, initial = target.suggestedToken): Promise<TokenAnswers> {
  const id = await ui.text({
    message: 'API token ID (an existing one, or one that you create now)',
    initial,
    fault: (text) => parseTokenId(text, target.product).fault?.what,
  });
  if (userOf(id) === 'root@pam') ui.warn('A root token can do far more than read. A token for a separate user is safer.');
  const wantsSystemLog = target.offersSystemLog && (await askAboutSystemLog(ui));
  if (target.tokenNote !== undefined) ui.info(target.tokenNote);
  ui.show(target.commandsTitle, [...target.commands(id), ...(wantsSystemLog ? logGrantLines(id) : [])]);
  ui.show('or in the web interface:', [...target.webSteps(id), ...(wantsSystemLog ? SYSTEM_LOG_WEB_STEPS : [])]);
  return { id, secret: await askSecret(ui), wantsSystemLog };
}

/** Prompts for the secret without echoing it. */
async function askSecret(ui: Dialog): Promise<Secret> {
  const fault = (text: string): string | undefined => parseTokenSecret(text).fault?.what;
  return new Secret(await ui.secret("The token's secret (nothing appears while you paste it)", fault));
}
