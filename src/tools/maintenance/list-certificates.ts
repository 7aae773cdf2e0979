import { int, list, table, text, time } from '../../answer/spec.ts';
import { eachNode } from '../../api/fan-out.ts';
import { mergeGaps, NO_GAPS } from '../../api/reading.ts';
import { thresholdOf } from '../../config/health-thresholds.ts';
import { offlineGaps, onlineNodes, readInventory } from '../../pve/inventory/read-inventory.ts';
import { requireOnlineNode } from '../../pve/inventory/resolve.ts';
import { type Certificate, readCertificates } from '../../pve/maintenance/read-certificates.ts';
import { DAY } from '../../util/time/durations.ts';
import { defineTool } from '../common/define-tool.ts';
import { node } from '../common/params.ts';

const USES: Readonly<Record<Certificate['use'], string>> = {
  web: 'API and web interface',
  node: 'SPICE consoles; the web interface uses pveproxy-ssl.pem',
  ca: 'cluster CA',
  other: 'other',
};

export const listCertificates = defineTool({
  name: 'list_certificates',
  title: 'Certificates',
  toolset: 'maintenance',
  description:
    'When does the SSL (TLS) certificate of each node expire? Shows its names, issuer, fingerprint and whether it is self-signed.',
  searchHint: 'certificate ssl tls https expire expires expiry acme letsencrypt self signed fingerprint',
  params: { node: node.optional() },
  paged: true,
  output: {
    certificates: table({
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
  },
  nodeOf: (args) => args.node,
  async run(args, call) {
    const inventory = await readInventory(call);
    const nodes = args.node === undefined ? onlineNodes(inventory) : [requireOnlineNode(inventory, args.node)];
    const out = await eachNode(call, nodes, readCertificates);
    const now = call.now() / 1000;
    const warnDays = thresholdOf(call.session.health.thresholds, 'certificate-warning');
    const rows = merge(out.results.map((r) => ({ node: r.item, certificates: r.data }))).map(({ certificate: c, nodes: on }) => ({
      ...c,
      nodes: on,
      use: USES[c.use],
      days_left: c.notAfter === undefined ? undefined : daysLeft(c.notAfter - now),
      expires: c.notAfter,
      issuer: c.issuer !== undefined && c.issuer === c.subject ? 'self-signed' : c.issuer,
      names: c.san,
    }));
    return {
      headline:
        out.results.length === 0
          ? `Certificates of ${nodesText(nodes)} could not be read`
          : headline(rows, out.results.length, now, warnDays),
      sections: {
        certificates: { rows, key: (row) => [row.expires ?? Number.MAX_SAFE_INTEGER, row.nodes?.join() ?? '', row.file ?? ''] },
      },
      gaps: mergeGaps(out.gaps, args.node === undefined ? offlineGaps(inventory) : NO_GAPS),
    };
  },
});

function nodesText(nodes: readonly string[]): string {
  return nodes.length === 1 ? `node ${nodes[0]}` : `${nodes.length} nodes`;
}

/** Converts the remaining validity to whole days. The result is always negative for an expired certificate. */
function daysLeft(seconds: number): number {
  return seconds < 0 ? Math.floor(seconds / DAY) : Math.round(seconds / DAY);
}

/** The cluster's CA certificate is the same on every node, so it is listed once. */
function merge(perNode: readonly { readonly node: string; readonly certificates: readonly Certificate[] }[]) {
  const groups = new Map<string, { certificate: Certificate; nodes: string[] }>();
  for (const { node: name, certificates } of perNode) {
    for (const certificate of certificates) {
      const key =
        certificate.fingerprint === undefined ? `${name} ${certificate.file}` : `${certificate.file} ${certificate.fingerprint}`;
      const group = groups.get(key) ?? { certificate, nodes: [] };
      group.nodes.push(name);
      groups.set(key, group);
    }
  }
  return [...groups.values()];
}

interface Row {
  readonly nodes: readonly string[];
  readonly file: string;
  readonly expires: number | undefined;
  readonly days_left: number | undefined;
}

function headline(rows: readonly Row[], nodes: number, now: number, warnDays: number): string {
  const expired = rows.filter((r) => r.days_left !== undefined && r.days_left < 0);
  const soon = rows
    .filter((r) => r.expires !== undefined && r.expires >= now && r.expires - now <= warnDays * DAY)
    .sort((a, b) => (a.days_left ?? 0) - (b.days_left ?? 0));
  const name = (r: Row): string => `${r.file} on ${r.nodes.join(', ')}`;
  const parts = [`${rows.length} certificates on ${nodes} ${nodes === 1 ? 'node' : 'nodes'}`];
  if (expired.length > 0) parts.push(`${expired.length} EXPIRED (${expired.slice(0, 3).map(name).join('; ')})`);
  if (soon.length > 0)
    parts.push(
      `${soon.length} expiring within ${warnDays} days (${soon
        .slice(0, 3)
        .map((r) => `${name(r)}: ${r.days_left} d`)
        .join('; ')})`,
    );
  else if (expired.length === 0 && rows.length > 0) parts.push(`none expiring within ${warnDays} days`);
  return parts.join('; ');
}
