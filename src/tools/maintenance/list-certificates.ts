import { priorityOf } from '../../answer/priority.ts';
import { naturalKey } from '../../answer/sort-key.ts';
import { int, list, namedBy, table, text, time } from '../../answer/spec.ts';
import { counted, formatAge } from '../../answer/units.ts';
import { namesOrCount } from '../../answer/unread-words.ts';
import { eachNode } from '../../api/fan-out.ts';
import { mergeGaps, NO_GAPS } from '../../api/reading.ts';
import { thresholdOf } from '../../config/health-thresholds.ts';
import { onlineNodes } from '../../pve/inventory/inventory.ts';
import { offlineGaps } from '../../pve/inventory/inventory-gaps.ts';
import { readInventory } from '../../pve/inventory/read-inventory.ts';
import { requireOnlineNode } from '../../pve/inventory/resolve.ts';
import { type Certificate, readCertificates } from '../../pve/maintenance/read-certificates.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { DAY } from '../../util/time/durations.ts';
import { defineTool } from '../common/define-tool.ts';
import { openWithFirst, type Sentence } from '../common/first-lines.ts';
import { node } from '../common/params.ts';

const USES: Readonly<Record<Certificate['use'], string>> = {
  web: 'API and web interface',
  node: 'SPICE consoles; the web interface uses pveproxy-ssl.pem',
  ca: 'cluster CA',
  other: 'other',
};

const MAX_NAMED_CERTIFICATES = 3;

export const listCertificates = defineTool({
  name: 'list_certificates',
  title: 'Certificates',
  toolset: 'maintenance',
  description:
    'When does the SSL (TLS) certificate of each node expire? Shows its names, issuer, fingerprint and whether it is self-signed.',
  searchHint: 'certificate ssl tls https expire expires expiry acme letsencrypt self signed fingerprint',
  params: { node: node.optional() },
  filters: ['node'],
  paged: true,
  output: {
    certificates: namedBy(
      ['nodes', 'file'],
      table({
        nodes: list(),
        file: text(),
        use: text(),
        days_left: int('negative: expired'),
        expires: time(),
        subject: text(),
        issuer: text(),
        names: list(),
        key: text(),
        fingerprint: text('SHA-256'),
      }),
    ),
  },
  nodeOf: (args) => args.node,
  async run(args, call) {
    const inventory = await readInventory(call);
    const nodes = args.node === undefined ? onlineNodes(inventory) : [requireOnlineNode(inventory, args.node)];
    const reads = await eachNode(call, nodes, readCertificates);
    const now = call.now() / 1000;
    const warnDays = thresholdOf(call.session.health.thresholds, 'certificate-warning');
    const byNode = reads.results.map(({ item, data }) => ({ node: item, certificates: data }));
    const rows = mergeIdentical(byNode).map((group) => toRow(group.certificate, group.nodes, now));
    const expiresWithin = (days: number): boolean =>
      rows.some(({ expires }) => expires !== undefined && expires - now <= days * DAY);
    return {
      ...(reads.results.length === 0
        ? { headline: `The certificates of ${namesOrCount(nodes, 'node')} could not be read.` }
        : openWithFirst([
            ...expirySentences(rows, now, warnDays),
            `Found ${counted(rows.length, 'certificate')} on ${counted(reads.results.length, 'node')}`,
          ])),
      priority: priorityOf({ critical: [expiresWithin(0)], warning: [expiresWithin(warnDays)] }),
      sections: {
        certificates: {
          rows,
          key: (row) => [row.expires ?? Number.MAX_SAFE_INTEGER, naturalKey(row.nodes?.join()), row.file ?? ''],
        },
      },
      gaps: mergeGaps(reads.gaps, args.node === undefined ? offlineGaps(inventory) : NO_GAPS),
    };
  },
});

function toRow(certificate: Certificate, nodes: readonly string[], now: number) {
  return {
    ...certificate,
    nodes,
    use: USES[certificate.use],
    days_left: certificate.notAfter === undefined ? undefined : daysLeft(certificate.notAfter - now),
    expires: certificate.notAfter,
    issuer: certificate.issuer !== undefined && certificate.issuer === certificate.subject ? 'self-signed' : certificate.issuer,
    names: certificate.san,
  };
}

/** Converts the remaining validity to whole days. The result is always negative for an expired certificate. */
function daysLeft(seconds: number): number {
  return seconds < 0 ? Math.floor(seconds / DAY) : Math.round(seconds / DAY);
}

/** Lists a certificate once with all the nodes that have it. The cluster's CA certificate is the same on every node. */
function mergeIdentical(perNode: readonly { readonly node: string; readonly certificates: readonly Certificate[] }[]) {
  const installed = perNode.flatMap(({ node, certificates }) => certificates.map((certificate) => ({ node, certificate })));
  const groups = groupBy(installed, ({ node, certificate }) => `${certificate.file} ${certificate.fingerprint ?? node}`);
  return [...groups.values()].map((group) => ({ certificate: group[0].certificate, nodes: group.map(({ node }) => node) }));
}

interface Row {
  readonly nodes: readonly string[];
  readonly file: string;
  readonly expires: number | undefined;
}

function expirySentences(rows: readonly Row[], now: number, warnDays: number): readonly Sentence[] {
  const dated = rows
    .flatMap(({ file, nodes, expires }) =>
      expires === undefined ? [] : { name: `${file} on ${namesOrCount(nodes, 'node')}`, expires },
    )
    .sort((a, b) => a.expires - b.expires);
  const expiryTexts = dated.map(
    ({ name, expires }) => `${name} ${expires < now ? 'expired' : 'expires'} ${formatAge(expires, now * 1000)}`,
  );
  const dueCount = dated.filter(({ expires }) => expires - now <= warnDays * DAY).length;
  if (dueCount > 0) {
    const named = expiryTexts.slice(0, Math.min(dueCount, MAX_NAMED_CERTIFICATES));
    return [...named, dueCount > named.length && `In all, ${dueCount} have expired or will within ${warnDays} days`];
  }
  if (dated.length < rows.length) return [`The expiry of ${counted(rows.length - dated.length, 'certificate')} is unknown`];
  const [next] = dated;
  if (next === undefined) return [];
  return [
    `No certificate expires within ${warnDays} days`,
    `The next to expire is ${next.name}, ${formatAge(next.expires, now * 1000)}`,
  ];
}
