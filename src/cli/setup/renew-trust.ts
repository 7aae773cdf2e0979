/** Notices that a saved connection's certificate has changed, and asks whether to trust the new one. */

import type { ConnectionSettings } from '../../config/settings.ts';
import type { Environment } from '../../config/variables.ts';
import { unique } from '../../util/collections/unique.ts';
import { systemClock } from '../../util/time/clock.ts';
import {
  askHowToTrust,
  certificateLines,
  confirmFingerprints,
  hasSeveralNewCertificates,
  type InspectedNode,
  inspectNodes,
  NO_TLS_ANSWERS,
} from './ask-connection.ts';
import type { Dialog } from './dialog.ts';
import type { SetupTarget } from './setup-targets.ts';

/**
 * - `trusted`: the saved settings reject no certificate
 * - `untrusted`: the user hasn't agreed to trust a new certificate
 * - `other address`: the user wants to enter another URL
 * - an object: the variables that the user has agreed to change, named without the product's prefix
 */
export type TrustOutcome = 'trusted' | 'untrusted' | 'other address' | Environment;

/** Checks each node's certificate against the settings, and asks about any that doesn't fit. Only TLS handshakes are sent. */
export async function renewTrust(ui: Dialog, target: SetupTarget, connection: ConnectionSettings): Promise<TrustOutcome> {
  const nodes = await inspectNodes(connection.urls, connection.tls);
  const untrustedNodes = nodes.filter(({ tls }) => tls.state === 'untrusted');
  if (untrustedNodes.length === 0) return 'trusted';

  const savedPins = connection.tls.fingerprints;
  const presentedFingerprints = unique(nodes.flatMap(({ tls }) => tls.leaf?.fingerprint ?? []));
  const unmatchedPins = savedPins.filter((pin) => !presentedFingerprints.includes(pin));
  for (const node of untrustedNodes) showCertificate(ui, node, unmatchedPins);
  const respondingUrls = nodes.filter(({ tls }) => tls.state !== 'failed').map(({ url }) => url);
  const hasOnlyPinMismatches = untrustedNodes.every(({ tls }) => tls.why === 'pin');
  if (!hasOnlyPinMismatches) return chooseOtherTrust(ui, target, respondingUrls, hasSeveralNewCertificates(nodes));
  if (!(await confirmFingerprints(ui, target, nodes))) return 'untrusted';

  // Drop the pins that match no certificate only if every node responded, and a new fingerprint replaces each. Otherwise,
  // one may belong to a node that is off, or to another node behind the same address.
  const unpinnedFingerprints = presentedFingerprints.filter((pin) => !savedPins.includes(pin));
  const canDropUnmatchedPins = respondingUrls.length === nodes.length && unmatchedPins.length <= unpinnedFingerprints.length;
  if (canDropUnmatchedPins) return { TLS_FINGERPRINT: presentedFingerprints.join(',') };
  ui.info(
    'The old fingerprints stay pinned, because other nodes may use them. Remove any that you no longer need from the file.',
  );
  return { TLS_FINGERPRINT: [...savedPins, ...unpinnedFingerprints].join(',') };
}

function showCertificate(ui: Dialog, { url, tls }: InspectedNode, oldPins: readonly string[]): void {
  const problem = tls.why === 'pin' ? 'has changed' : `is no longer trusted (${tls.why})`;
  ui.show(`The certificate of ${new URL(url).host} ${problem}:`, [
    ...(tls.leaf === undefined ? [] : certificateLines(tls.leaf, systemClock.now())),
    ...oldPins.map((pin) => `old SHA-256  ${pin}`),
  ]);
}

/** Offers a pin or another CA for a certificate that the saved CA, or this machine, no longer vouches for. */
async function chooseOtherTrust(
  ui: Dialog,
  target: SetupTarget,
  urls: readonly string[],
  areSeveral: boolean,
): Promise<TrustOutcome> {
  const question = areSeveral
    ? 'Trust them in another way? If they have only expired, answer no and renew them.'
    : 'Trust it in another way? If it has only expired, answer no and renew it.';
  if (!(await ui.confirm(question, false))) return 'untrusted';
  const answers = await askHowToTrust(ui, target, urls, undefined);
  if (answers === 'url') return 'other address';
  if (answers === 'untested') return 'untrusted';
  return { ...NO_TLS_ANSWERS, ...answers };
}
