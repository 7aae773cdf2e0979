import { formatDuration, isoDate } from '../../answer/units.ts';
import { isBeforeRenewal } from '../../findings/certificate-renewal.ts';
import type { CheckContext } from '../../findings/check.ts';
import { CHECK } from '../../findings/check-ids.ts';
import { type Advice, type Change, CLUSTER, type Finding } from '../../findings/finding.ts';
import type { Severity } from '../../findings/severity.ts';
import { type Certificate, isBuiltIn } from '../../pve/maintenance/read-certificates.ts';
import { DAY } from '../../util/time/durations.ts';
import { type Check, defineCheck } from '../engine/define-check.ts';
import { judgeEachNode } from '../engine/judge-each.ts';

// Each margin is a remaining lifetime. A certificate with less left should have been renewed by now.

/** A node renews its built-in certificate two weeks before it expires, in a job that runs once a day. */
const BUILT_IN_RENEWAL_MARGIN_S = 13 * DAY;
/**
 * The same job renews a 90-day certificate from ACME 30 days before it expires, or from 9.2.25 on by a share of its
 * lifetime.
 */
const ACME_RENEWAL_MARGIN_S = 28 * DAY;
const ACME_RENEWAL_MARGIN_SHARE = 28 / 90;

/** Minimum number of bits for an RSA key to count as strong. */
const STRONG_BITS = 2048;

const PINS_BREAK = "The certificate's fingerprint changes, so clients that pin it, perhaps this server, need the new one";
const REISSUE_REMARK =
  'reissue the certificate with pvecm updatecerts --force on the node, reload pveproxy, and update the clients that pin it';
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
    id: CHECK.apiCertificateExpiring,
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
    judge: ({ certificates, usesAcme }, context) =>
      judgeEachNode(certificates, (list, node) =>
        list
          .filter(({ use }) => use === 'web')
          .flatMap((certificate) => {
            const hasAcme = usesAcme?.get(node);
            if (hasAcme && awaitsAcme(certificate, context.now)) return [];
            const fault = expiryFault(certificate, context);
            return fault === undefined ? [] : { ...fault, ...renewalAdvice(certificate, hasAcme) };
          }),
      ),
  }),
  defineCheck({
    id: CHECK.builtInCertificateExpiring,
    area: 'certificates',
    severity: 'warning',
    hasSeveralFaults: true,
    isTransient: true,
    what: 'Built-in node certificate expiring',
    headline: 'The built-in certificate of <label> expires soon',
    why: 'it should have renewed itself two weeks before expiry, so renewal is failing',
    remark: `find out why the node's daily update doesn't renew it, then ${REISSUE_REMARK}`,
    command: 'ssh <node> pvenode cert info',
    change: REISSUE,
    needs: ['certificates'],
    thresholds: ['certificate-critical'],
    judge: ({ certificates }, context) =>
      judgeEachNode(certificates, (list) =>
        list
          .flatMap((certificate) => (certificate.use === 'node' ? (expiryFault(certificate, context) ?? []) : []))
          // This certificate is reported only from the critical threshold on, and even then as a warning.
          .filter((finding) => finding.severity === 'critical')
          .map((finding) => ({ ...finding, severity: 'warning' as const })),
      ),
  }),
  defineCheck({
    id: CHECK.clusterCaExpiring,
    area: 'certificates',
    about: 'cluster',
    severity: 'info',
    what: 'Cluster certificate authority expiring',
    why: 'all node certificates depend on it, and every client that trusts it will need the new one',
    remark: 'from 9.2.25 on, the cluster renews it with the same key; replace the copies on clients before they expire',
    command: 'openssl x509 -in /etc/pve/pve-root-ca.pem -noout -enddate',
    needs: ['certificates'],
    thresholds: ['authority-warning'],
    judge: ({ certificates }, context) => {
      const expiries = [...certificates.values()]
        .flat()
        .flatMap((certificate) => (certificate.use === 'ca' ? (certificate.notAfter ?? []) : []));
      const earliest = Math.min(...expiries);
      return earliest - context.now <= context.threshold('authority-warning') * DAY
        ? [{ on: CLUSTER, evidence: expiryText(earliest, context) }]
        : [];
    },
  }),
  defineCheck({
    id: CHECK.weakCertificateKey,
    area: 'certificates',
    severity: 'info',
    what: 'Certificate with a weak key',
    why: 'newer clients reject it',
    remark: 'it needs a new key: renewing a built-in certificate keeps the old one',
    command: 'ssh <node> pvenode cert info',
    needs: ['certificates'],
    judge: ({ certificates }) =>
      judgeEachNode(certificates, (list) =>
        list
          .filter(({ rsaBits = STRONG_BITS }) => rsaBits < STRONG_BITS)
          .map(({ file, key }) => ({ evidence: `${file}: ${key}` })),
      ),
  }),
];

/** Whether it is too early to expect ACME to have renewed the certificate. */
function awaitsAcme({ notBefore = 0, notAfter = 0 }: Certificate, now: number): boolean {
  return notAfter - now > Math.min(ACME_RENEWAL_MARGIN_S, (notAfter - notBefore) * ACME_RENEWAL_MARGIN_SHARE);
}

function expiryFault(certificate: Certificate, context: CheckContext): Omit<Finding, 'on'> | undefined {
  const { file, notAfter } = certificate;
  if (notAfter === undefined) return undefined;
  const secondsLeft = notAfter - context.now;
  if (secondsLeft > context.threshold('certificate-warning') * DAY) return undefined;
  if (isBuiltIn(certificate) && secondsLeft > BUILT_IN_RENEWAL_MARGIN_S) return undefined;
  const evidence = `${file} ${expiryText(notAfter, context)}`;
  const expired = `${certificate.use === 'web' ? 'Web interface and API' : 'Built-in node'} certificate has expired`;
  return {
    fault: file,
    happened: secondsLeft < 0 ? expired : undefined,
    severity: severityOf(certificate, secondsLeft, context),
    evidence,
  };
}

function severityOf(certificate: Certificate, secondsLeft: number, context: CheckContext): Severity {
  const { notBefore = 0, notAfter = 0 } = certificate;
  if (!isBuiltIn(certificate) && isBeforeRenewal(secondsLeft, notAfter - notBefore)) return 'info';
  return secondsLeft <= context.threshold('certificate-critical') * DAY ? 'critical' : 'warning';
}

/** How to renew a certificate depends on who issued it. */
function renewalAdvice(certificate: Certificate, usesAcme: boolean | undefined): Advice {
  if (isBuiltIn(certificate)) return { change: REISSUE, remark: REISSUE_REMARK };
  if (usesAcme === true) return { change: RENEW_BY_ACME };
  return {
    remark: `get a new one from ${certificate.issuer ?? 'its issuer'}, and upload it under the node's System > Certificates`,
  };
}

function expiryText(end: number, context: CheckContext): string {
  const secondsLeft = end - context.now;
  const when = secondsLeft <= 0 ? `expired ${formatDuration(-secondsLeft)} ago` : `expires in ${formatDuration(secondsLeft)}`;
  return `${when} (${isoDate(end)})`;
}
