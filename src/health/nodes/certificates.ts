import { formatDuration, isoTime } from '../../answer/units.ts';
import type { CheckContext } from '../../findings/check.ts';
import { type Advice, type Change, CLUSTER, type Finding, onNode } from '../../findings/finding.ts';
import type { Severity } from '../../findings/severity.ts';
import { type Certificate, isBuiltIn } from '../../pve/maintenance/read-certificates.ts';
import { DAY } from '../../util/time/durations.ts';
import { type Check, defineCheck } from '../engine/define-check.ts';

/** A node renews its built-in certificate two weeks before it expires, in a job that runs once a day. */
const RENEWED_BY = 13 * DAY;
/** The same job renews a 90-day certificate from ACME 30 days before it expires. From 9.2.25 on, it goes by the lifetime. */
const ACME_RENEWED_BY = 28 * DAY;
const ACME_RENEWED_BY_SHARE = 28 / 90;
/** Other programs renew a short-lived certificate with a third of its life left. With this share left, that has failed. */
const RENEWED_BY_SHARE = 1 / 4;
/** Minimum number of bits for an RSA key to count as strong. */
const STRONG_BITS = 2048;

const PINS_BREAK = "The certificate's fingerprint changes, so clients that pin it, perhaps this server, need the new one";
const REISSUE: Change = {
  steps: ['ssh <node> pvecm updatecerts --force', 'ssh <node> systemctl reload-or-restart pveproxy'],
  risk: `${PINS_BREAK}. It needs quorum, and reloads pveproxy`,
};
const RENEW_BY_ACME: Change = {
  steps: ['ssh <node> pvenode acme cert renew'],
  risk: `${PINS_BREAK}. It reloads pveproxy and revokes the old certificate, also where that was copied to`,
};

export const certificateChecks: readonly Check[] = [
  defineCheck({
    id: 'PVE-C01',
    area: 'certificates',
    severity: 'critical',
    hasSeveralFaults: true,
    isTransient: true,
    what: 'Web interface and API certificate expiring',
    headline: 'The web certificate of <label> expires soon',
    why: 'once it expires, browsers and API clients (including this server) refuse to connect',
    remark: "renew the certificate under the node's System > Certificates, and update the clients that pin it",
    command: 'ssh <node> pvenode cert info',
    needs: ['certificates'],
    uses: ['usesAcme'],
    thresholds: ['certificate-warning', 'certificate-critical'],
    judge: ({ certificates, usesAcme }, by) =>
      [...certificates].flatMap(([node, list]) =>
        list
          .filter((c) => c.use === 'web' && !(usesAcme?.get(node) && awaitsAcme(c, by.now)))
          .flatMap((c) => expiryFindings(node, c, by).map((finding) => ({ ...finding, ...renewal(c, usesAcme?.get(node)) }))),
      ),
  }),
  defineCheck({
    id: 'PVE-C02',
    area: 'certificates',
    severity: 'warning',
    hasSeveralFaults: true,
    isTransient: true,
    what: 'Built-in node certificate expiring',
    headline: 'The built-in certificate of <label> expires soon',
    why: 'it should have renewed itself two weeks before expiry, so renewal is failing',
    remark: "find out why the node's daily update doesn't renew it, then reissue the certificate",
    command: 'ssh <node> pvenode cert info',
    change: REISSUE,
    needs: ['certificates'],
    thresholds: ['certificate-critical'],
    judge: ({ certificates }, by) =>
      [...certificates].flatMap(([node, list]) =>
        list
          .flatMap((c) => (c.use === 'node' ? expiryFindings(node, c, by) : []))
          .filter((f) => f.severity === 'critical')
          .map((f) => ({ ...f, severity: 'warning' as const })),
      ),
  }),
  defineCheck({
    id: 'PVE-C03',
    area: 'certificates',
    about: 'cluster',
    severity: 'info',
    what: 'Cluster certificate authority expiring',
    why: 'all node certificates depend on it, and every client that trusts it will need the new one',
    remark: 'from 9.2.25 on, the cluster renews it with the same key; replace the copies on clients before they expire',
    command: 'openssl x509 -in /etc/pve/pve-root-ca.pem -noout -enddate',
    needs: ['certificates'],
    thresholds: ['authority-warning'],
    judge: ({ certificates }, by) => {
      const expiries = [...certificates.values()].flat().flatMap((c) => (c.use === 'ca' ? (c.notAfter ?? []) : []));
      const first = Math.min(...expiries);
      return first - by.now <= by.threshold('authority-warning') * DAY ? [{ on: CLUSTER, evidence: expiryText(first, by) }] : [];
    },
  }),
  defineCheck({
    id: 'PVE-C04',
    area: 'certificates',
    severity: 'info',
    what: 'Certificate with a weak key',
    why: 'newer clients reject it',
    remark: 'it needs a new key: renewing a built-in certificate keeps the old one',
    command: 'ssh <node> pvenode cert info',
    needs: ['certificates'],
    judge: ({ certificates }) =>
      [...certificates].flatMap(([node, list]) =>
        list
          .filter(({ rsaBits = STRONG_BITS }) => rsaBits < STRONG_BITS)
          .map(({ file, key }) => ({ on: onNode(node), evidence: `${file}: ${key}` })),
      ),
  }),
];

function awaitsAcme({ notBefore = 0, notAfter = 0 }: Certificate, now: number): boolean {
  return notAfter - now > Math.min(ACME_RENEWED_BY, (notAfter - notBefore) * ACME_RENEWED_BY_SHARE);
}

function expiryFindings(node: string, certificate: Certificate, by: CheckContext): readonly Finding[] {
  const { file, notAfter } = certificate;
  if (notAfter === undefined) return [];
  const left = notAfter - by.now;
  if (left > by.threshold('certificate-warning') * DAY || (isBuiltIn(certificate) && left > RENEWED_BY)) return [];
  const evidence = `${file} ${expiryText(notAfter, by)}`;
  const expired = `${certificate.use === 'web' ? 'Web interface and API' : 'Built-in node'} certificate has expired`;
  return [
    {
      on: onNode(node),
      fault: file,
      happened: left < 0 ? expired : undefined,
      severity: severityOf(certificate, left, by),
      evidence,
    },
  ];
}

/** @param left seconds until it expires */
function severityOf(certificate: Certificate, left: number, by: CheckContext): Severity {
  const { notBefore = 0, notAfter = 0 } = certificate;
  if (!isBuiltIn(certificate) && left > (notAfter - notBefore) * RENEWED_BY_SHARE) return 'info';
  return left <= by.threshold('certificate-critical') * DAY ? 'critical' : 'warning';
}

/** How to renew a certificate depends on who issued it. */
function renewal(certificate: Certificate, usesAcme: boolean | undefined): Advice {
  if (isBuiltIn(certificate)) return { change: REISSUE };
  if (usesAcme === true) return { change: RENEW_BY_ACME };
  return {
    remark: `get a new one from ${certificate.issuer ?? 'its issuer'}, and upload it under the node's System > Certificates`,
  };
}

function expiryText(end: number, by: CheckContext): string {
  const left = end - by.now;
  const when = left <= 0 ? `expired ${formatDuration(-left)} ago` : `expires in ${formatDuration(left)}`;
  return `${when} (${isoTime(end)?.slice(0, 10)})`;
}
