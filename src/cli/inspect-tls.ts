import { isIP } from 'node:net';
import { connect, type PeerCertificate } from 'node:tls';
import type { TlsSettings } from '../config/settings.ts';
import { cleanText } from '../redact/plain-text.ts';

/** A server's own certificate. Its text fields come from the server, so they are cleaned. */
export interface Leaf {
  /** SHA-256, upper-case hex pairs with colons, as PROXMOX_TLS_FINGERPRINT takes it. */
  readonly fingerprint: string;
  readonly subject: string;
  readonly issuer: string;
  /** The certificate's subject alternative names, such as `DNS:pve1` and `IP:192.0.2.1`. */
  readonly names: readonly string[];
  /** Epoch seconds. */
  readonly validUntil: number | undefined;
}

/**
 * How far the settings trust a server's certificate.
 * - `verified`: chain and name are right; `by` says whether the CA is one of the system's or the configured one
 * - `pinned`: its fingerprint is in the settings (and it is verified, if there is a CA too)
 * - `unchecked`: the settings switch the check off
 * - `untrusted`: it isn't trusted; `why` is OpenSSL's error code, or `pin` for a wrong fingerprint
 * - `none`: plain http
 * - `failed`: there was no TLS connection; `why` gives the reason
 */
export interface TlsState {
  readonly state: 'verified' | 'pinned' | 'unchecked' | 'untrusted' | 'none' | 'failed';
  readonly by: 'system' | 'ca' | undefined;
  readonly why: string | undefined;
  readonly leaf: Leaf | undefined;
}

const TIMEOUT_MS = 5_000;

/**
 * Does a TLS handshake to look at a server's certificate, then hangs up. Sends no request and no token. Never throws.
 *
 * @param url base URL of an entry node
 */
export async function inspectTls(url: string, tls: TlsSettings, timeoutMs = TIMEOUT_MS): Promise<TlsState> {
  const { protocol, hostname, port } = new URL(url);
  if (protocol !== 'https:') return { state: 'none', by: undefined, why: undefined, leaf: undefined };
  const host = hostname.replace(/^\[|\]$/g, '');
  const servername = tls.servername ?? (isIP(host) === 0 ? host : '');
  return new Promise((resolve) => {
    const failed = (why: string): void => resolve({ state: 'failed', by: undefined, why, leaf: undefined });
    const socket = connect({
      host,
      port: port === '' ? 443 : Number(port),
      // An untrusted certificate must be shown too; it is judged below.
      rejectUnauthorized: false,
      servername,
      ...(tls.caPem === undefined ? {} : { ca: tls.caPem }),
    });
    // Use a hard deadline: a server that trickles bytes would never trigger an idle timeout.
    const timer = setTimeout(() => {
      failed(`no TLS handshake within ${timeoutMs / 1000} s`);
      socket.destroy();
    }, timeoutMs);
    socket.on('error', (error) => {
      failed(error.message);
      socket.destroy();
    });
    // Has no effect if there is a result already; otherwise the server hung up without a reason.
    socket.once('close', () => {
      clearTimeout(timer);
      failed('the server closed the connection');
    });
    socket.once('secureConnect', () => {
      const leaf = leafOf(socket.getPeerCertificate());
      const fault = socket.authorized ? undefined : String(socket.authorizationError ?? 'unknown');
      resolve({ ...judge(tls, leaf, fault), leaf });
      socket.destroy();
    });
  });
}

/** Decides whether a certificate is trusted under these settings. `fault` is the chain or host name error, if any. */
export function judge(tls: TlsSettings, leaf: Leaf | undefined, fault: string | undefined): Omit<TlsState, 'leaf'> {
  if (!tls.verify) return { state: 'unchecked', by: undefined, why: fault };
  const by = tls.caPem === undefined ? 'system' : 'ca';
  if (tls.fingerprints.length > 0) {
    if (leaf === undefined || !tls.fingerprints.includes(leaf.fingerprint))
      return { state: 'untrusted', by: undefined, why: 'pin' };
    if (tls.caPem === undefined || fault === undefined)
      return { state: 'pinned', by: tls.caPem === undefined ? undefined : 'ca', why: undefined };
  }
  return fault === undefined ? { state: 'verified', by, why: undefined } : { state: 'untrusted', by, why: fault };
}

function leafOf(certificate: PeerCertificate): Leaf | undefined {
  // Without a certificate, Node returns an empty object.
  if (certificate.fingerprint256 === undefined) return undefined;
  const until = Date.parse(certificate.valid_to);
  return {
    fingerprint: certificate.fingerprint256,
    subject: nameOf(certificate.subject),
    issuer: nameOf(certificate.issuer),
    names: cleanText(certificate.subjectaltname ?? '')
      .split(/,\s*/)
      .flatMap((name) => (name === '' ? [] : [name.replace(/^IP Address:/, 'IP:')])),
    validUntil: Number.isNaN(until) ? undefined : until / 1000,
  };
}

/** A name such as `CN=pve1, O=Proxmox Virtual Environment`, common name first. Node returns repeated parts as a list. */
function nameOf(parts: object): string {
  const named = Object.entries(parts).map(
    ([key, value]) => [key, Array.isArray(value) ? value.join('+') : String(value)] as const,
  );
  const sorted = [...named.filter(([key]) => key === 'CN'), ...named.filter(([key]) => key !== 'CN')];
  return cleanText(sorted.map(([key, value]) => `${key}=${value}`).join(', '));
}
