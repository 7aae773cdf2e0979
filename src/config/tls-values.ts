import type { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { type Parsed, sentenceProblem, withEntryPosition } from './parsed.ts';
import { quoted } from './quoted.ts';

const CA_ACCEPTS = 'a PEM file with the CA certificate, such as /etc/pve/pve-root-ca.pem copied from a node';
const PIN_ACCEPTS = 'SHA-256 fingerprints separated by commas, each with 64 hex digits, with or without colons';
const MAX_PINS = 256;
const SHA1_HEX_DIGITS = 40;
const SHA256_HEX_DIGITS = 64;
const MAX_HOST_NAME_CHARS = 253;

/**
 * Extracts the PEM certificates from a CA file. Rejects a file that contains a private key or an unparseable certificate, or that
 * has no CA or self-signed certificate.
 */
export function parseCaPem(text: string): Parsed<string> {
  const fault = (what: string): Parsed<string> => ({ fault: { what, accepts: CA_ACCEPTS } });
  if (/-----BEGIN [A-Z ]*PRIVATE KEY-----/.test(text)) return fault('contains a private key');
  const blocks = text.match(/-----BEGIN (TRUSTED )?CERTIFICATE-----[^-]*-----END (TRUSTED )?CERTIFICATE-----/g) ?? [];
  if (blocks.length === 0) return fault('contains no PEM certificate');
  let trustAnchorCount = 0;
  for (const [index, block] of blocks.entries()) {
    const certificate = readCertificate(block);
    if (certificate === undefined) return fault(`contains a certificate that can't be read (number ${index + 1})`);
    if (certificate.ca || certificate.issuer === certificate.subject) trustAnchorCount += 1;
  }
  if (trustAnchorCount === 0) {
    return {
      fault: {
        what: 'contains only a server certificate, not the CA that signed it',
        accepts: `${CA_ACCEPTS}; or pin the certificate by its fingerprint`,
      },
    };
  }
  return { value: `${blocks.join('\n')}\n` };
}

function readCertificate(pem: string): X509Certificate | undefined {
  // Loaded lazily: most setups have no CA file, and loading this module takes longer than reading all the settings.
  const { X509Certificate } = process.getBuiltinModule('node:crypto');
  try {
    return new X509Certificate(pem);
  } catch {
    // OpenSSL's message is unhelpful. The caller reports the file name and the certificate's position instead.
    return undefined;
  }
}

/** Normalises SHA-256 fingerprints in any common format to upper-case hex pairs with colons, and removes duplicates. */
export function parseFingerprints(entries: readonly string[]): Parsed<readonly string[]> {
  const pins = new Set<string>();
  if (entries.length > MAX_PINS) return { fault: { what: `has more than ${MAX_PINS} entries`, accepts: PIN_ACCEPTS } };
  for (const [index, entry] of entries.entries()) {
    const fault = (what: string): Parsed<never> => ({ fault: withEntryPosition(index, entries, { what, accepts: PIN_ACCEPTS }) });
    // Strip the prefix that openssl prints: "SHA256 Fingerprint=AA:BB".
    const hex = entry.trim().replace(/^sha-?256\s*(fingerprint)?\s*[:=]\s*/i, '');
    if (hex === '') return fault('is empty');
    const digits = /^[0-9a-f]{2}(:[0-9a-f]{2})+$/i.test(hex) ? hex.replaceAll(':', '') : hex;
    if (!/^[0-9a-f]+$/i.test(digits)) return fault('is not a fingerprint');
    if (digits.length === SHA1_HEX_DIGITS) return fault('is a SHA-1 fingerprint, which can be forged');
    if (digits.length !== SHA256_HEX_DIGITS) return fault(`has ${digits.length} hex digits, but SHA-256 has 64`);
    pins.add((digits.toUpperCase().match(/../g) ?? []).join(':'));
  }
  return { value: [...pins] };
}

/** Parses a host name for SNI and verification. IP addresses are rejected, because SNI doesn't allow them. */
export function parseServername(text: string): Parsed<string> {
  const accepts = "the host name in the node's certificate, such as pve1.example.com";
  if (isIP(text.replace(/^\[|\]$/g, '')) !== 0) return { fault: { what: 'is an address, not a host name', accepts } };
  const label = '[A-Za-z0-9_]([A-Za-z0-9_-]{0,61}[A-Za-z0-9_])?';
  if (text.length > MAX_HOST_NAME_CHARS || !new RegExp(`^${label}(\\.${label})*$`).test(text)) {
    return { fault: sentenceProblem(`${quoted(text)} is not a host name`, accepts) };
  }
  return { value: text.toLowerCase() };
}
