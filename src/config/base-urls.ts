import { isLoopbackUrl } from './loopback.ts';
import { type Parsed, withEntryPosition } from './parsed.ts';
import { PROXMOX_VE, type ProductSettings } from './products.ts';

/** Maximum number of URLs. A longer list was probably pasted by mistake. */
const MAX_URLS = 64;
const MAX_PORT = 65_535;
/** Anything but visible ASCII, and punctuation that has no place in a URL, such as quotation marks and braces. */
const FORBIDDEN_CHARACTER = /[^\x21-\x7e]|[\\"'<>`{}|^]/;
/** Matches `[2001:db8::1]` in `[2001:db8::1]:8006`. */
const IPV6_HOST = /^\[[^\]]*\]/;

/** Reads the comma-separated base URLs of one cluster with {@link parseBaseUrl}. Keeps their order and drops duplicates. */
export function parseBaseUrls(list: string, product: ProductSettings = PROXMOX_VE): Parsed<readonly string[]> {
  const entries = list.split(',');
  const urls = new Set<string>();
  if (entries.length > MAX_URLS) return { fault: { what: `has more than ${MAX_URLS} entries`, accepts: product.urlAccepts } };
  for (const [index, entry] of entries.entries()) {
    const parsed = parseBaseUrl(entry.trim(), product);
    if (parsed.fault !== undefined) return { fault: withEntryPosition(index, entries, parsed.fault) };
    urls.add(parsed.value);
  }
  return { value: [...urls] };
}

/**
 * Normalises a base URL to scheme, host, port and path prefix, dropping any trailing slash or `/api2/json`. The product's port is added
 * if the URL has neither a port nor a path prefix; write `:443` for a proxy at the root of a host. Error messages never include any
 * part of the URL, because it may contain a password.
 */
export function parseBaseUrl(written: string, product: ProductSettings = PROXMOX_VE): Parsed<string> {
  // Drop the fragment of an address copied from the browser, such as `#v1:0:18`. If an `@` follows, the `#` may be part of a
  // password, so it stays and is rejected below.
  const text = written.replace(/#[^@]*$/s, '');
  const fault = (what: string, accepts = product.urlAccepts): Parsed<string> => ({ fault: { what, accepts } });
  if (written === '') return fault('is empty');
  if (FORBIDDEN_CHARACTER.test(text)) return fault('contains a character that is not allowed in a base URL');
  const scheme = /^(https?):\/\//i.exec(text);
  if (scheme === null) return fault('does not start with https://');
  const afterScheme = text.slice(scheme[0].length);
  if (afterScheme.includes('?')) return fault('has a "?" part');
  const slash = afterScheme.indexOf('/');
  const authority = slash === -1 ? afterScheme : afterScheme.slice(0, slash);
  if (afterScheme.includes('@')) {
    return fault(
      'has a user name or password in it',
      `${product.urlAccepts}; the token belongs in the token id and token secret settings`,
    );
  }
  if (authority === '') return fault('has no host');
  if (!authority.startsWith('[') && authority.split(':').length > 2) {
    return fault('has an IPv6 address without brackets', `brackets, such as https://[2001:db8::1]:${product.port}`);
  }
  if (authority.startsWith('[') && authority.includes('%')) {
    return fault("has an IPv6 zone, which a URL can't have", 'a routable address or a host name');
  }
  const port = /:(\d*)$/.exec(authority.replace(IPV6_HOST, ''))?.[1];
  if (port !== undefined && !isValidPort(port)) return fault('has a port that is not between 1 and 65535');
  if (!URL.canParse(text)) return fault('has a malformed host or port');
  const url = new URL(text);
  if (url.protocol === 'http:' && !isLoopbackUrl(url)) {
    return fault('is plain http, which would expose the token on the network (http is allowed only on loopback)');
  }
  const prefix = parsePathPrefix(slash === -1 ? '' : afterScheme.slice(slash), product.urlAccepts);
  if (prefix.fault !== undefined) return prefix;
  const origin = `${url.protocol}//${url.hostname}`;
  // Keep an explicit port even if it is the scheme's default, so that `https://host:443` means the same when parsed again.
  if (port !== undefined) return { value: `${origin}:${Number(port)}${prefix.value}` };
  return { value: prefix.value === '' ? `${origin}:${product.port}` : `${origin}${prefix.value}` };
}

function isValidPort(digits: string): boolean {
  return digits !== '' && Number(digits) >= 1 && Number(digits) <= MAX_PORT;
}

/** Strips the API suffix (such as `/api2/json`) and trailing slashes from a path. The result may be empty. */
function parsePathPrefix(path: string, accepts: string): Parsed<string> {
  const prefix = path
    .replace(/\/+$/, '')
    .replace(/\/api2(\/(json|extjs))?$/, '')
    .replace(/\/+$/, '');
  if (/\/api2(\/|$)/.test(prefix)) {
    return { fault: { what: 'points to an API endpoint', accepts: `${accepts}, without /api2/json and the rest` } };
  }
  const segments = prefix.split('/').slice(1);
  const isPlain = segments.every((segment) => /^[A-Za-z0-9._~-]+$/.test(segment) && segment !== '.' && segment !== '..');
  if (!isPlain)
    return {
      fault: { what: 'has a path with empty, dotted or encoded parts', accepts: `${accepts} or https://proxy.example.com/pve` },
    };
  return { value: prefix };
}
