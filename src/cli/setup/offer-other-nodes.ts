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
    const step = 'Unless the address is a load balancer\'s, add one or two nodes: run setup again, and choose "Change the URL".';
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
  return { ...tls, fingerprints: [...new Set([...tls.fingerprints, ...nodes.map(({ fingerprint }) => fingerprint)])] };
}

async function findOtherNodes(connection: ConnectionSettings, knownUrl: string): Promise<Search> {
  const { tls, headers, timeoutMs } = connection;
  const { port, pathname } = new URL(knownUrl);
  // The owner of a proxy doesn't want it bypassed, nor its credentials sent to nodes.
  if (headers !== undefined || tls.clientCertificate !== undefined || pathname !== '/') return { whyNotAll: BEHIND_PROXY };
  return withSession(pve, connection, async (session) => {
    const call = createCall(session, { budgetMs: timeoutMs });
    const { data: status } = await attempt({}, () => readClusterStatus(call));
    const members = status?.members ?? [];
    const local = members.find((member) => member.local);
    const [certificate, { leaf }] = await Promise.all([local && readWebCertificate(call, local.node), inspectTls(knownUrl, tls)]);
    if (certificate === undefined || leaf === undefined) return { whyNotAll: "Couldn't read the nodes and their certificates." };
    if (leaf.fingerprint !== certificate.fingerprint) return { whyNotAll: BEHIND_PROXY };

    const onlineFirst = members.filter((member) => member !== local).sort((a, b) => Number(b.online) - Number(a.online));
    const candidates = onlineFirst.slice(0, MAX_OTHER_NODES);
    const known = { port: port || '443', fingerprint: leaf.fingerprint };
    const reached = await Promise.all(candidates.map((member) => (member.online ? reachNode(call, member, known, tls) : [])));
    const others = reached.flat().filter(({ url }, index, all) => all.findIndex((other) => other.url === url) === index);
    const leftOut = candidates.map(({ node }) => node).filter((node) => !others.some((other) => other.node === node));
    const whyNotAll = `This machine can't reach and verify ${inSentence(leftOut, 'or')}.`;
    return { others, ...(leftOut.length > 0 && { whyNotAll }) };
  });
}

/**
 * Tries the node's IP address, and the name in its certificate, which a public authority's certificate needs. Returns the
 * first at which the node presents its own certificate, if the settings would trust that.
 *
 * @param known of the node that is connected already
 */
async function reachNode(
  call: Call,
  { node, ip }: Member,
  known: { readonly port: string; readonly fingerprint: string },
  tls: TlsSettings,
): Promise<OtherNode[]> {
  const { fingerprint, subject } = (await readWebCertificate(call, node)) ?? {};
  if (fingerprint === undefined) return [];
  // The name in a certificate that several nodes share is another node's, or a wildcard.
  const name = fingerprint === known.fingerprint || subject?.includes('*') ? undefined : subject;
  const hosts = [ip !== undefined && isIPv6(ip) ? `[${ip}]` : ip, name].filter((host) => host !== undefined);
  for (const url of hosts.flatMap((host) => parseBaseUrl(`https://${host}:${known.port}`).value ?? [])) {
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
