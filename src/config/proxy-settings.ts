/** What a reverse proxy in front of the API may ask for: extra headers and a client certificate. */

import { createPrivateKey, X509Certificate } from 'node:crypto';
import { Secret } from '../redact/secret.ts';
import { type Parsed, sentenceProblem } from './parsed.ts';
import type { Problems } from './problems.ts';
import { readNamedFile } from './read-file.ts';
import type { ClientCertificate, ExtraHeaders } from './settings.ts';
import type { Sources } from './sources.ts';
import { readPrivateFile } from './token-secret.ts';
import type { RawSetting } from './variables.ts';

/** A setting as given, and how messages refer to it: by its variable name, or by its path in the configuration file. */
interface NamedSetting<T> {
  readonly name: string;
  readonly value: T | undefined;
}

const HEADERS_ACCEPTS = 'one header per line, such as "X-Access-Key: value"';
const MAX_HEADERS = 20;
/** Captures the name and the value of `X-Access-Key: value`. */
const HEADER_LINE = /^([\w!#$%&'*+.^`|~-]{1,128})[ \t]*:[ \t]*(.*)$/;
const HEADER_VALUE = /^[\t\x20-\x7e]{1,4096}$/;
/** Headers that the user can't set, because they carry the token, frame the request, or could turn it into another request. */
const RESERVED_HEADER =
  /^(?:authorization|host|connection|upgrade|expect|range|te|accept(?:-encoding)?|content-.*|transfer-encoding|x-(?:http-)?method(?:-override)?|x-(?:original|rewrite)-url)$/i;

/** Reads the headers from a text or a file, in which each is a line such as `Name: value`. */
export function readHeaders(
  text: NamedSetting<string>,
  path: NamedSetting<RawSetting>,
  sources: Sources,
  problems: Problems,
): ExtraHeaders | undefined {
  if (text.value !== undefined && path.value !== undefined) {
    problems.add(text.name, { what: `and ${path.name} are both set`, accepts: 'one of the two' });
    return undefined;
  }
  // Few ways of setting a variable can hold a line break, so `\n` stands for one.
  if (text.value !== undefined) return problems.take(text.name, parseHeaders(text.value.replaceAll('\\n', '\n')));
  const file = readPrivateFile(path.name, path.value, `the path of a file with ${HEADERS_ACCEPTS}`, sources, problems);
  return file === undefined ? undefined : problems.take(path.name, parseHeaders(file));
}

/** Parses `Name: value` lines. Messages give line numbers only, because any part of a malformed line may be a secret. */
function parseHeaders(text: string): Parsed<ExtraHeaders> {
  const headers = new Map<string, Secret>();
  for (const [index, written] of text.split('\n').entries()) {
    const line = written.trim();
    if (line === '' || line.startsWith('#')) continue;
    const fault = (what: string, accepts = HEADERS_ACCEPTS) => ({ fault: sentenceProblem(`line ${index + 1} ${what}`, accepts) });
    const [, name, value = ''] = HEADER_LINE.exec(line) ?? [];
    if (name === undefined) return fault('does not start with a header name and a colon');
    if (RESERVED_HEADER.test(name))
      return fault('sets a header that is reserved, such as Authorization or Host', 'another header for the proxy');
    if (headers.has(name.toLowerCase())) return fault('sets a header a second time');
    if (!HEADER_VALUE.test(value)) return fault('has an unusable value', '1 to 4096 printable ASCII characters');
    if (headers.size === MAX_HEADERS) return fault('is one header too many', `at most ${MAX_HEADERS} headers`);
    headers.set(name.toLowerCase(), new Secret(value));
  }
  return headers.size === 0 ? { fault: { what: 'contains no header', accepts: HEADERS_ACCEPTS } } : { value: headers };
}

/** Reads a client certificate and its key. Without a key file, the key must be in the certificate's file. */
export function readClientCertificate(
  certificate: NamedSetting<RawSetting>,
  key: NamedSetting<RawSetting>,
  sources: Sources,
  problems: Problems,
): ClientCertificate | undefined {
  const accepts = 'the path of a PEM file with the client certificate';
  if (certificate.value === undefined) {
    if (key.value !== undefined) problems.add(certificate.name, { what: `is not set, but ${key.name} is`, accepts });
    return undefined;
  }
  const file = problems.take(certificate.name, readNamedFile(sources.readFile, certificate.value, accepts));
  const certPem = file && problems.take(certificate.name, parseChain(file.text, accepts));
  if (certPem === undefined) return undefined;
  const keyFile = key.value === undefined ? certificate : key;
  const keyText = readPrivateFile(keyFile.name, keyFile.value, KEY_FILE_ACCEPTS, sources, problems);
  if (keyText === undefined) return undefined;
  const keyPem = problems.take(key.name, parseKey(keyText, certPem, key.value !== undefined));
  return keyPem && { certPem, keyPem };
}

function parseChain(text: string, accepts: string): Parsed<string> {
  const blocks = text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g);
  if (blocks === null) return { fault: sentenceProblem('the file contains no PEM certificate', accepts) };
  try {
    return { value: blocks.map((block) => new X509Certificate(block).toString()).join('') };
  } catch {
    return { fault: sentenceProblem('the file contains a damaged certificate', accepts) };
  }
}

const KEY_FILE_ACCEPTS = "the path of a PEM file with the client certificate's key, without a passphrase";

/** Parses a private key, and checks that it belongs to the certificate. `hasOwnFile` is false if the two share a file. */
function parseKey(text: string, certPem: string, hasOwnFile: boolean): Parsed<Secret> {
  const fault = (what: string): Parsed<Secret> => ({ fault: sentenceProblem(what, KEY_FILE_ACCEPTS) });
  if (!text.includes('PRIVATE KEY-----')) {
    if (hasOwnFile) return fault('the file contains no PEM private key');
    return { fault: { what: "is not set, and the certificate's file contains no key", accepts: KEY_FILE_ACCEPTS } };
  }
  if (/BEGIN ENCRYPTED|Proc-Type: 4,ENCRYPTED/.test(text)) return fault('the key is protected by a passphrase');
  try {
    const key = createPrivateKey(text);
    if (!new X509Certificate(certPem).checkPrivateKey(key)) return fault('the key does not belong to the client certificate');
    return { value: new Secret(key.export({ type: 'pkcs8', format: 'pem' }).toString()) };
  } catch {
    return fault('the key is damaged');
  }
}
