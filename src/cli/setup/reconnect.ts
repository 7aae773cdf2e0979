/** Tests the connection that an earlier setup saved, and asks only for what no longer works. */

import { isDeepStrictEqual } from 'node:util';
import { parseBaseUrls } from '../../config/base-urls.ts';
import { ConfigErrors } from '../../config/config-error.ts';
import { parseFingerprints } from '../../config/tls-values.ts';
import { parseTokenId, parseTokenSecret } from '../../config/token.ts';
import { type Environment, isSet } from '../../config/variables.ts';
import { EXIT } from '../exit-codes.ts';
import { askConnection, NO_TLS_ANSWERS } from './ask-connection.ts';
import { askToken, type Connected, loadAnswers, testAnswers } from './connect.ts';
import type { Dialog } from './dialog.ts';
import { renewTrust, type TrustOutcome } from './renew-trust.ts';
import { type SettingsFile, savedAnswers, withAnswers } from './settings-file.ts';
import type { SetupTarget } from './setup-targets.ts';
import { reportSystemLogMismatch, type SystemLogChoice } from './system-log.ts';
import { type ConnectionTestResult, onlyConnection } from './verify.ts';

/** What to do next: test the connection as it is, replace one part of it first, or keep it despite its problems. */
type Step = 'test' | 'secret' | 'token' | 'address' | 'keep';

interface Replacement {
  readonly variables: Environment;
  /** Set if the user has entered another token. */
  readonly newToken?: SystemLogChoice;
}

const CHANGE_CHOICES = [
  { value: 'secret', label: 'Enter a new secret', hint: 'for the same token ID' },
  { value: 'token', label: 'Enter another token', hint: 'shows how to create one' },
  { value: 'address', label: 'Change the URL, or how its certificate is trusted' },
] as const;

/** Names a connection by its URLs and token ID. Returns undefined unless both are valid, since anything else could be a secret. */
export function describeConnection({ product }: SetupTarget, variables: Environment): string | undefined {
  const urls = parseBaseUrls(variables[`${product.prefix}_URL`] ?? '', product).value;
  const tokenId = parseTokenId(variables[`${product.prefix}_TOKEN_ID`] ?? '', product).value;
  if (urls === undefined || tokenId === undefined) return undefined;
  return `${urls.join(', ')} as ${tokenId}`;
}

/** Offers the saved connection. Returns undefined if the user wants another instead. Pressing Enter throughout changes nothing. */
export async function reconnect(ui: Dialog, target: SetupTarget, saved: SettingsFile): Promise<Connected | undefined> {
  let variables = savedAnswers(saved, target.product);
  const choice = await ui.choose(`Use the saved connection to ${describeConnection(target, variables)}?`, [
    { value: 'test', label: 'Yes', hint: 'tests it, and asks only for what no longer works' },
    ...CHANGE_CHOICES,
    { value: 'new', label: 'No, replace it', hint: `to use both, see ${target.pageOnSeveral}` },
  ]);
  if (choice === 'new') {
    warnOfReplacement(ui, target);
    return undefined;
  }

  let step: Step = choice;
  let newToken: SystemLogChoice | undefined;
  for (;;) {
    const edited = await askForReplacement(ui, target, variables, step);
    // `replaceSecret` returns the very same object if the user keeps the old secret.
    const hasKeptSecret = step === 'secret' && edited.variables === variables;
    variables = edited.variables;
    newToken = edited.newToken ?? newToken;

    // The token is sent only once the certificates are trusted.
    const trust = await confirmCertificates(ui, target, variables, saved);
    if (trust === 'untrusted') return { target, variables, checked: undefined };
    if (trust === 'other address') {
      step = 'address';
      continue;
    }
    const hasNewTlsSettings = typeof trust === 'object';
    if (hasNewTlsSettings) {
      // Check the certificates again, because a saved CA can still reject one that was just pinned.
      variables = withAnswers(variables, target.product, trust);
      step = 'test';
      continue;
    }

    const testResult = await testAnswers(ui, target, variables, saved);
    const stepsLeft = newToken && reportSystemLogMismatch(ui, newToken, testResult.readsSystemLog);
    const connected = { target, variables, checked: testResult, stepsLeft };
    if (testResult.exit === EXIT.ok) {
      ui.success('The connection works.');
      return connected;
    }
    step = await askNextStep(ui, testResult, hasKeptSecret);
    if (step === 'keep') return connected;
  }
}

/** A settings file holds one connection of each product, so the daily report would stop covering the saved one. */
export function warnOfReplacement(ui: Dialog, { pageOnSeveral }: SetupTarget): void {
  ui.warn(
    `The new connection replaces what is saved, also in your daily report. To use both, press Ctrl+C, and see ${pageOnSeveral}.`,
  );
}

/** Asks for the part of the connection that the step replaces, if any. */
async function askForReplacement(ui: Dialog, target: SetupTarget, variables: Environment, step: Step): Promise<Replacement> {
  if (step === 'secret') return { variables: await replaceSecret(ui, target, variables) };
  if (step === 'token') return replaceToken(ui, target, variables);
  if (step === 'address') return replaceAddress(ui, target, variables);
  return { variables };
}

/**
 * Asks how to go on after a failed test. If the token was refused, preselects a new secret, unless the user has just
 * declined to enter one.
 */
function askNextStep(ui: Dialog, testResult: ConnectionTestResult, hasKeptSecret: boolean): Promise<Step> {
  const needsSecret = testResult.isRefused === true && !hasKeptSecret;
  return ui.choose<Step>(
    'The check found problems. What next?',
    [{ value: 'keep', label: 'Continue with these settings' }, { value: 'test', label: 'Check again' }, ...CHANGE_CHOICES],
    needsSecret ? 'secret' : 'keep',
  );
}

async function confirmCertificates(
  ui: Dialog,
  target: SetupTarget,
  variables: Environment,
  saved: SettingsFile,
): Promise<TrustOutcome> {
  try {
    const connection = onlyConnection(await loadAnswers(target, variables, saved));
    return await renewTrust(ui, target, connection);
  } catch (thrown) {
    // Let invalid settings pass here. The test that follows reports them, and sends nothing with them.
    if (thrown instanceof ConfigErrors) return 'trusted';
    throw thrown;
  }
}

/** Asks for a new secret. Returns `variables` itself if the user keeps the old one. */
async function replaceSecret(ui: Dialog, { product }: SetupTarget, variables: Environment): Promise<Environment> {
  const fileVariable = `${product.prefix}_TOKEN_SECRET_FILE`;
  if (isSet(variables[fileVariable]))
    ui.info(`To keep using the file that ${fileVariable} names, put the new secret there, and then press Enter here.`);
  const question = "The token's secret (nothing appears while you paste it; Enter alone keeps the old one)";
  const secret = await ui.secret(question, (text) => (text === '' ? undefined : parseTokenSecret(text).fault?.what));
  if (secret === '') return variables;
  return withAnswers(variables, product, { TOKEN_SECRET: secret, TOKEN_SECRET_FILE: undefined });
}

async function replaceToken(ui: Dialog, target: SetupTarget, variables: Environment): Promise<Replacement> {
  const { product } = target;
  const newToken = await askToken(ui, target, variables[`${product.prefix}_TOKEN_ID`]);
  const answers = { TOKEN_ID: newToken.id, TOKEN_SECRET: newToken.secret.reveal(), TOKEN_SECRET_FILE: undefined };
  return { variables: withAnswers(variables, product, answers), newToken };
}

/** Asks for the URL and its certificate. If either has changed, the token is kept only after an explicit yes. */
async function replaceAddress(ui: Dialog, target: SetupTarget, variables: Environment): Promise<Replacement> {
  const { product } = target;
  const oldPins = parseFingerprints(variables[`${product.prefix}_TLS_FINGERPRINT`]?.split(',') ?? []).value ?? [];
  if (oldPins.length > 0) ui.show('Pinned so far:', oldPins);
  // Switch off the detection of a backup server (`orElse`), because the saved token works only with this product.
  const sameProduct = { ...target, orElse: undefined };
  const { variables: address, responds } = await askConnection(ui, sameProduct, undefined, variables[`${product.prefix}_URL`]);
  // Remove the saved TLS settings, by making them undefined. A server that is off can't show its certificate, so its pin or
  // CA stays.
  const removedVariables = responds ? NO_TLS_ANSWERS : { VERIFY_TLS: undefined };
  const newVariables = withAnswers(variables, product, { ...removedVariables, ...address });
  if (isDeepStrictEqual(newVariables, variables)) return { variables };
  const keepsToken = await ui.confirm(`Send the saved token's secret to ${address.URL}?`, false);
  return keepsToken ? { variables: newVariables } : replaceToken(ui, target, newVariables);
}
