/** Hides the parts of a URL that look like a credential, whatever the host: ping keys, webhooks, signatures, share links. */

import { decodePercent } from '../encodings.ts';
import { applyScrubbers, type Candidate, hideAfterPrefix } from '../hide.ts';
import { REDACTED, type Scrubbed } from '../marker.ts';
import { looksLikeToken, looksRandom } from './looks.ts';
import { isSecretParameter } from './url-secrets.ts';

/** What stands before a path: a scheme and a host, a host alone, or the words with which clients and servers log a request. */
const ORIGIN = [
  String.raw`(?<![\w+.-])(?<scheme>[A-Za-z][A-Za-z\d+.-]{0,30}):\\?/\\?/(?<host>[^\s"'/\\?#<>]*)`,
  String.raw`(?<![^\s"'(=])(?:[a-z\d-]{1,63}\.){1,8}(?:[a-z]{2,12}|\d{1,3})(?::\d{1,5})?(?=/)`,
  // A volume id looks like a host and a port: `local:100/vm-100-disk-0.raw`.
  String.raw`(?<![^\s"'(=])(?:localhost|[a-z][a-z\d-]{0,62}:\d{2,5})(?=/(?!(?:vm|base|subvol)-))`,
  String.raw`\b(?:GET|POST|PUT|PATCH|HEAD|DELETE|ur[li]:|UR[LI]:|:path:) (?=/)`,
].join('|');
const URL_PATH = new RegExp(String.raw`(?<origin>${ORIGIN})(?<path>[^\s"'<>?]*)`, 'g');

/** Schemes whose paths name files, shares and images, and so stay visible. */
const STORAGE_SCHEME = /^(?:file|unix|iscsi|nfs|smb|cifs|gluster\S*|nbd\S*|docker|oci|ssh|rsync)$/i;

/**
 * Schemes in which the host part really is a host. Under others, notification tools write a token there:
 * `pover://user@token`.
 */
const NETWORK_SCHEME = /^(?:http|ws|s?ftp|ldap|tcp|udp|tls|smtp)/i;

/** Path segments that a key tends to follow, so that even a short random segment after them is hidden. */
const TAKES_KEY = /^(?:(?:web)?hooks?|push|ping|heartbeat|check[-_]?in|keys?|tokens?)$/i;
/** Path segments after which a hexadecimal segment is a digest, not a secret. */
const TAKES_DIGEST = /^(?:sha\d+|md5(?:sum)?|by-\w+|commits?|blobs?|tree|raw|archive|\.chunks|repodata)$/i;
const UPID_OR_LABELLED_DIGEST = /^UPID:|(?:^|@)sha\d+:/i;
const FILE_NAME = /\.[a-z][a-z\d]{1,6}$/i;
/** Matches a word of 10 to 64 characters in mixed case, with at least three capitals. */
const MANY_CAPITALS = /^(?=[\w-]{10,64}$)(?=.*[a-z])(?:[^A-Z]*[A-Z]){3}/;
const DIGEST = /^(?:[\da-f]{40}|[\da-f]{64})$/;

const MIN_TOKEN_CHARS = 10;
const MIN_WEBHOOK_ID_CHARS = 12;

function isSecretSegment(segments: readonly string[], index: number): boolean {
  const segment = decodePercent(segments[index] ?? '');
  const before = segments.slice(Math.max(0, index - 3), index);
  if (UPID_OR_LABELLED_DIGEST.test(segment)) return false;
  if (FILE_NAME.test(segment)) return segment.split('.').some((part) => looksLikeToken(part, MIN_TOKEN_CHARS));
  const isLabelledDigest = /^[\da-f-]+$/i.test(segment) && before.some((name) => TAKES_DIGEST.test(name));
  if (isLabelledDigest) return false;
  const isDigestInFilePath = DIGEST.test(segment) && FILE_NAME.test(segments.at(-1) ?? '');
  if (isDigestInFilePath) return false;
  // Home Assistant and others let people choose a webhook's id, and it is the only credential.
  if (before.at(-1) === 'webhook' && segment.length >= MIN_WEBHOOK_ID_CHARS) return true;
  if (TAKES_KEY.test(before.at(-1) ?? '') && MANY_CAPITALS.test(segment)) return true;
  const followsHost = index === 1;
  // A short segment counts only where a key is likely, because an abbreviation looks just as random.
  const isLikelyPlace = (followsHost && /[A-Z\d]/.test(segment)) || before.some((name) => TAKES_KEY.test(name));
  const minRandomChars = isLikelyPlace ? 6 : 8;
  return looksRandom(segment, minRandomChars) || looksLikeToken(segment, MIN_TOKEN_CHARS);
}

/** Splits the punctuation of the surrounding sentence off a path. */
const PATH_AND_PUNCTUATION = /^(.*?)([)\].,;:]{0,4})$/;

function scrubPaths(line: string): Scrubbed {
  let redacted = 0;
  const countAndHide = (): string => {
    redacted += 1;
    return REDACTED;
  };
  const text = line.replace(URL_PATH, (url, origin: string, scheme = 'https', host = '', afterOrigin: string) => {
    // The paths of Proxmox's API hold only names and ids.
    if (STORAGE_SCHEME.test(scheme) || afterOrigin.startsWith('/api2/')) return url;
    const minRandomChars = host.includes('.') ? 16 : 8;
    const isHostToken = !NETWORK_SCHEME.test(scheme) && looksRandom(host, minRandomChars);
    const [, path = '', punctuation = ''] = PATH_AND_PUNCTUATION.exec(afterOrigin) ?? [];
    // JSON can escape slashes.
    const separator = path.includes('\\/') ? '\\/' : '/';
    const segments = path.split(separator);
    const shown = segments.map((segment, index) =>
      !segment.includes('[redacted') && isSecretSegment(segments, index) ? countAndHide() : segment,
    );
    return (isHostToken ? origin.replace(host, countAndHide) : origin) + shown.join(separator) + punctuation;
  });
  return { text, redacted };
}

/** A parameter of a query or a form, or a query that is only a value. */
const PARAMETER = /((?:[?&]|&amp;|\\u0026)[\w.%-]{1,64}=|(?<=\w|\/)\?(?![\w.%-]{1,64}=))([^\s"'<>&#\\)]+)/g;

const HARMLESS_PARAMETER =
  /^(?:digest|csum|checksum|sha\d+|fingerprint|upid|volid|volume|file(?:name)?|file-name|node|iface|ref|commit)$/i;

function isSecretValue({ value, before: nameAndEquals }: Candidate): boolean {
  const name = /([\w.%-]{1,64})=$/.exec(nameAndEquals)?.[1] ?? '';
  if (isSecretParameter(name)) return true;
  const decoded = decodePercent(value);
  if (HARMLESS_PARAMETER.test(name) || UPID_OR_LABELLED_DIGEST.test(decoded)) return false;
  return looksLikeToken(decoded, MIN_TOKEN_CHARS) || (looksRandom(decoded) && !FILE_NAME.test(decoded));
}

/** Hides the keys in whatever a log's line may mean as a URL, such as `GET /ping/KEY` or `hc.example.com/KEY`. */
export function scrubLoggedUrls(line: string): Scrubbed {
  return applyScrubbers(line, [
    (text) => (text.includes('/') ? scrubPaths(text) : { text, redacted: 0 }),
    (text) => hideAfterPrefix(text, PARAMETER, isSecretValue),
  ]);
}

const WEB_ADDRESS = /https?:\\?\/\\?\/[^\s"'<>]+/gi;

/**
 * Hides the keys in the URLs that begin with `http://` or `https://`. Outside a log nothing else counts, because a volume such as
 * `local:100/WIN-7Q2K9XB4.vmdk,backup=0` looks like a host, a port and a key.
 */
export function scrubWebAddresses(text: string): Scrubbed {
  let redacted = 0;
  const scrubbed = text.replace(WEB_ADDRESS, (address) => {
    const result = scrubLoggedUrls(address);
    redacted += result.redacted;
    return result.text;
  });
  return { text: scrubbed, redacted };
}
