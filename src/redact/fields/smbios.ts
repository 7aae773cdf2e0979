import { decodeBase64Text } from '../encodings.ts';
import { applyScrubbers, hideAfterPrefix } from '../hide.ts';
import { REDACTED, type Scrubbed } from '../marker.ts';
import { scrubFreeText } from '../text/scrub-text.ts';
import { redactPropertyString } from './property-string.ts';

/** URLs with a query, such as cloud-init's `ds=nocloud;s=http://host/path?token`. The query may be a secret. */
const QUERY = /(\w:\/\/(?:(?!:\/\/)[^\s?#;,])*[?#])([^\s;,]+)/g;
/** Matches a systemd credential: `io.systemd.credential:name=value`. */
const CREDENTIAL = /(io\.systemd\.credential[\w.]{0,32}:[^=:\s]{0,128}[=:])(\S+)/g;

function scrubPart(text: string): Scrubbed {
  return applyScrubbers(text, [
    (all) => hideAfterPrefix(all, QUERY, () => true),
    scrubFreeText,
    (all) => hideAfterPrefix(all, CREDENTIAL, () => true),
  ]);
}

/**
 * Scrubs URL credentials, query strings and systemd credentials from a guest's `smbios1` (`uuid=..,serial=..,base64=1`). With
 * `base64=1`, a part that holds a secret is hidden whole: encoded again, it would pass for the exact value.
 */
export function scrubSmbios(text: string): Scrubbed {
  if (!/(?:^|,)base64=1(?:,|$)/.test(text)) {
    return applyScrubbers(text, [scrubPart, redactPropertyString]);
  }
  let redacted = 0;
  const parts = text.split(',').map((part) => {
    const equals = part.indexOf('=');
    const name = part.slice(0, equals);
    if (equals < 0 || name === 'uuid' || name === 'base64') return part;
    const decoded = decodeBase64Text(part.slice(equals + 1));
    if (decoded === undefined) return part;
    if (scrubPart(decoded).redacted === 0) return part;
    redacted += 1;
    return `${name}=${REDACTED}`;
  });
  return { text: parts.join(','), redacted };
}

const QUOTED_SETTING = /(?<=\bsmbios1:? '?)[^\s']+/g;

/** Scrubs an `smbios1` setting that a log line quotes, in the same way as the field itself. */
export function scrubQuotedSmbios(line: string): Scrubbed {
  if (!line.includes('smbios1')) return { text: line, redacted: 0 };
  let redacted = 0;
  const text = line.replace(QUOTED_SETTING, (setting) => {
    const result = scrubSmbios(setting);
    redacted += result.redacted;
    return result.text;
  });
  return { text, redacted };
}
