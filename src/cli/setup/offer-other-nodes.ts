/**
 * Offers to add a cluster's other nodes to a connection that has only one address. The cluster names their addresses and
 * fingerprints over the trusted connection, so the user has nothing to compare. Until the user agrees, the other nodes get
 * only a TLS handshake, and never the token.
 */

import { isIPv6 } from 'node:net';
import { inSentence } from '../../answer/units.ts';
import { attempt } from '../../api/attempt.ts';
import { parseBaseUrl } from '../../config/base-urls.ts';
import type { ConnectionSettings, TlsSettings } from '../../config/settings.ts';
import { type Call, createCall } from '../../pve/api/call.ts';
import { pve } from '../../pve/api/product.ts';
import { type Member, readClusterStatus } from '../../pve/inventory/read-cluster-status.ts';
import { type Certificate, readCertificates } from '../../pve/maintenance/read-certificates.ts';
import { unique } from '../../util/collections/unique.ts';
import { withSession } from '../check/check-targets.ts';
import { describeOneAddress } from '../check/one-address.ts';
import { inspectTls } from '../inspect-tls.ts';
import { alignColumns } from '../terminal.ts';
import { type Connected, loadAnswers } from './connect.ts';
import type { Dialog } from './dialog.ts';
import { type SettingsFile, withAnswers } from './settings-file.ts';
import { isWorking, onlyConnection } from './verify.ts';

/** More addresses would hardly help: with so many nodes off, most clusters have no quorum. */
const MAX_OTHER_NODES = 4;

const BEHIND_PROXY = "This address seems to be a proxy's, so no node is offered.";

interface OtherNode {
  readonly node: string;
  readonly url: string;
  readonly fingerprint: string;
}

interface Search {
  readonly others?: readonly OtherNode[];
  readonly whyNotAll?: string;
}

/** Returns the connection, with the other nodes if the user wants them. */
export async function offerOtherNodes(
  ui: Dialog,
  connected: Connected,
  saved: SettingsFile | undefined,
  { isPreselected = true } = {},
): Promise<Connected> {
  const { target, variables, checked, stepsLeft = [] } = connected;
  const nodeCount = checked?.nodes?.length ?? 0;
  if (!isWorking(checked) || nodeCount < 2) return connected;
  const connection = onlyConnection(await loadAnswers(target, variables, saved));
  const [url, secondUrl] = connection.urls;
  if (url === undefined || secondUrl !== undefined) return connected;

  ui.info(`${describeOneAddress(nodeCount)} Looking for the other nodes.`);
  const { others = [], whyNotAll } = await findOtherNodes(connection, url);
  if (whyNotAll !== undefined) ui.warn(whyNotAll);
  if (others.length === 0) {
    const step = 'Unless a proxy balances the load, add one or two nodes: run setup again, and choose "Change the URL".';
    return { ...connected, stepsLeft: [...stepsLeft, step] };
  }
  const lines = alignColumns(others.map((other) => [other.node, other.url]));
  ui.show('These nodes respond with the certificate that the cluster lists for them:', lines);
  if (!(await ui.confirm('Add them? The token will be sent to them too.', isPreselected))) return connected;
  const { fingerprints } = withPins(connection.tls, others);
  const answers = {
    URL: [url, ...others.map((other) => other.url)].join(','),
    TLS_FINGERPRINT: fingerprints.join(',') || undefined,
  };
  return { ...connected, variables: withAnswers(variables, target.product, answers) };
}

/** Adds the nodes' fingerprints to the pins. Settings without a pin stay as they are, since a first pin would override their CAs. */
function withPins(tls: TlsSettings, nodes: readonly Pick<OtherNode, 'fingerprint'>[]): TlsSettings {
  if (tls.fingerprints.length === 0) return tls;
  return { ...tls, fingerprints: unique([...tls.fingerprints, ...nodes.map(({ fingerprint }) => fingerprint)]) };
}

async function findOtherNodes(connection: ConnectionSettings, knownUrl: string): Promise<Search> {
  const { tls, headers, timeoutMs } = connection;
  const { port, pathname } = new URL(knownUrl);
  // The owner of a proxy doesn't want it bypassed, nor its credentials sent to nodes.
  if (headers !== undefined || tls.clientCertificate !== undefined || pathname !== '/') return { whyNotAll: BEHIND_PROXY };
  return withSession(pve, connection, async (session) => {
    const call = createCall(session, { budgetMs: timeoutMs });
    const { data: status } = await attempt({}, () => readClusterStatus(call));
    const allMembers = status?.members ?? [];
    const local = allMembers.find((member) => member.local);
    const [certificate, { leaf }] = await Promise.all([local && readWebCertificate(call, local.node), inspectTls(knownUrl, tls)]);
    if (certificate === undefined || leaf === undefined) return { whyNotAll: "Couldn't read the nodes and their certificates." };
    if (leaf.fingerprint !== certificate.fingerprint) return { whyNotAll: BEHIND_PROXY };

    const members = allMembers.filter((member) => member !== local && member.online).slice(0, MAX_OTHER_NODES);
    const certificates = await Promise.all(members.map(({ node }) => readWebCertificate(call, node)));
    const reached = await Promise.all(
      members.map((member, index) => {
        const { fingerprint, subject } = certificates[index] ?? {};
        // The name in a certificate that several nodes share is only one node's, or a wildcard.
        const isShared = [certificate, ...certificates].filter((other) => other?.fingerprint === fingerprint).length > 1;
        const name = isShared || subject?.includes('*') ? undefined : subject;
        return fingerprint === undefined ? [] : reachNode({ ...member, name, fingerprint }, port || '443', tls);
      }),
    );
    const others = reached.flat();
    const offline = allMembers.filter(({ online }) => !online).map(({ node }) => `${node} (offline)`);
    const unverified = members.filter(({ node }) => !others.some((other) => other.node === node)).map(({ node }) => node);
    const leftOut = [...unverified, ...offline];
    return {
      others,
      ...(leftOut.length > 0 && { whyNotAll: `Couldn't reach and verify ${inSentence(leftOut, 'or', MAX_OTHER_NODES)}.` }),
    };
  });
}

interface Candidate extends Pick<Member, 'node' | 'ip'> {
  /** The name in its certificate. */
  readonly name: string | undefined;
  readonly fingerprint: string;
}

/**
 * Tries the node's IP address, and the name in its certificate, which a public authority's certificate needs. Returns the
 * first at which the node presents its own certificate, if the settings would trust that.
 */
async function reachNode({ node, ip, name, fingerprint }: Candidate, port: string, tls: TlsSettings): Promise<OtherNode[]> {
  const hosts = [ip !== undefined && isIPv6(ip) ? `[${ip}]` : ip, name].filter((host) => host !== undefined);
  for (const url of hosts.flatMap((host) => parseBaseUrl(`https://${host}:${port}`).value ?? [])) {
    const { state, leaf } = await inspectTls(url, withPins(tls, [{ fingerprint }]));
    const isTrusted = state === 'pinned' || state === 'verified';
    if (isTrusted && leaf?.fingerprint === fingerprint) return [{ node, url, fingerprint }];
  }
  return [];
}

async function readWebCertificate(call: Call, node: string): Promise<Certificate | undefined> {
  const { data: certificates } = await attempt({ node }, () => readCertificates(call, node));
  return certificates?.find(({ use }) => use === 'web');
}
