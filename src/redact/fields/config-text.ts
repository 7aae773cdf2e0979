import { decodePercent } from '../encodings.ts';
import { applyScrubbers, hideAfterPrefix, scrubLines } from '../hide.ts';
import { REDACTED, type Scrubbed } from '../marker.ts';
import { isHarmless } from '../text/harmless.ts';
import { scrubFreeText } from '../text/scrub-text.ts';
import { isWorkingDirectory } from '../working-directory.ts';
import { scrubLxcCommand } from './lxc-commands.ts';
import { redactArgs } from './qemu-args.ts';
import { isSecretName } from './secret-names.ts';
import { scrubSmbios } from './smbios.ts';
import { shortenSshKeys, summarizeSshKeys } from './ssh-keys.ts';
import { scrubUnmistakable } from './unmistakable.ts';

/**
 * Scrubbers for known configuration formats, which catch secrets that the free-text scrubber would miss: in
 * `/etc/network/interfaces` each line is `option value`, in FRR `password` appears mid-line, and in ceph.conf a bare `key` is a
 * secret.
 */

/** Matches a line's prefix: any diff marker, indentation and `#`. */
const LINE_LEAD = /^[+-]?[ \t]*#?[ \t]*/;

/** The options of a network stanza that hold a secret, and the bare `key` of ceph.conf. */
const STANZA_SECRET =
  /^(?:wpa-(?:psk|password|private-key-passwd\d?|sae-password|identity-passwd)|wireless-key\d?|wep-key\d?|key\d?)$/i;

/** Matches secrets in FRR and other router configurations: `neighbor x password y`, `md5 y`, `enable password 8 y`. */
const ROUTER_SECRET =
  /(\b(?:password|secret|key-string|md5|passphrase|snmp-server community|pre-?shared-key|psk)[ \t]+(?:(?:encrypted|clear|level|\d)[ \t]+)?)([^\s"'=:][^\s"']*|"[^"]*")/gi;

/** Matches `name value` or `name = value`. */
const OPTION_LINE = /^([\w./-]+)(\s*=\s*|\s+)(\S.*)$/;
/** Options whose value can be the path of the file that holds the secret. */
const MAY_NAME_FILE = /key|secret|cred/i;
const ABSOLUTE_PATH = /^\/\S[^\s/]*\/\S*$/;
const FLAG_OR_REDACTED = /^(?:\[redacted\]|0|1|true|false|yes|no|on|off)$/i;

function scrubConfigLine(line: string): Scrubbed {
  const lead = LINE_LEAD.exec(line)?.[0] ?? '';
  const content = line.slice(lead.length);
  const option = OPTION_LINE.exec(content);
  if (option !== null) {
    const [, name = '', separator = '', value = ''] = option;
    const isSecret = STANZA_SECRET.test(name) || isSecretName(name);
    const isPath = (MAY_NAME_FILE.test(name) && ABSOLUTE_PATH.test(value)) || isWorkingDirectory(line, lead.length);
    if (isSecret && !isPath && !FLAG_OR_REDACTED.test(value.trim())) {
      return { text: `${lead}${name}${separator}${REDACTED}`, redacted: 1 };
    }
  }
  return applyScrubbers(line, [
    (all) => hideAfterPrefix(all, ROUTER_SECRET, ({ value, restOfLine }) => !isHarmless(value, restOfLine)),
    scrubFreeText,
  ]);
}

/** Redacts secrets in configuration files and their diffs: network stanzas, FRR, ceph.conf. */
export function scrubConfigText(text: string): Scrubbed {
  // Private keys span lines, so they are hidden first.
  return applyScrubbers(text, [scrubUnmistakable, (whole) => scrubLines(whole, scrubConfigLine)]);
}

/** Matches `bob:password` in a `chpasswd:` block, with or without `list:`, but not settings such as `expire: false`. */
const CHPASSWD_ENTRY =
  /^([ \t]*(?:-[ \t]+)?(?:list:[ \t]*)?["']?(?!(?:list|expire|users|name|type)["']?:)[^\s:"']{1,64}:[ \t]*)(\S.*)$/g;

/** Hides the users' passwords in the `chpasswd:` block. */
function scrubChpasswd(text: string): Scrubbed {
  // Undefined outside the block.
  let blockIndent: number | undefined;
  return scrubLines(text, (line) => {
    const indent = line.search(/\S/);
    const endsBlock = blockIndent !== undefined && indent >= 0 && indent <= blockIndent && !line.startsWith('-', indent);
    if (/^\s*chpasswd:\s*$/.test(line)) blockIndent = indent;
    else if (endsBlock) blockIndent = undefined;
    return blockIndent === undefined ? { text: line, redacted: 0 } : hideAfterPrefix(line, CHPASSWD_ENTRY, () => true);
  });
}

/** Matches `password: x` and `- hashed_passwd: x`, but not the start of a YAML block (`password: |`). */
const CLOUD_SECRET =
  /^([ \t]*(?:-[ \t]+)?["']?(?:hashed_|plain_text_)?(?:password|passwd|admin_pass|CRYPTED_PASSWORD_BASE64)["']?[ \t]*[:=][ \t]*)(?![|>][+-]?\d?\s*$)(\S.*)$/gim;

const INSTANCE_ID = /^([ \t]*instance-id:[ \t]*)(\S+)[ \t]*$/gm;
const YAML_BOOLEAN_OR_NULL = /^(?:true|false|null|~)\s*$/i;

/**
 * Scrubs passwords, hashes, `chpasswd` lists and private host keys from generated cloud-init data. Public keys keep only their
 * type, fingerprint and comment. The metadata's `instance-id` is also hidden, because it is a digest of the unmasked user data and
 * could be used to verify a guessed password.
 */
export function scrubCloudConfig(text: string): Scrubbed {
  const result = applyScrubbers(text, [
    (all) => hideAfterPrefix(all, INSTANCE_ID, () => true),
    scrubChpasswd,
    (all) => hideAfterPrefix(all, CLOUD_SECRET, ({ value }) => !YAML_BOOLEAN_OR_NULL.test(value)),
    scrubFreeText,
  ]);
  return { text: shortenSshKeys(result.text), redacted: result.redacted };
}

/** Redacts secrets in a raw guest configuration file, as stored in a backup. */
export function scrubGuestConfigText(text: string): Scrubbed {
  return applyScrubbers(text, [(all) => scrubLines(all, scrubGuestLine), scrubConfigText]);
}

/** Matches `name: value` or `name = value`, and captures everything before the value, the name, and the value. */
const GUEST_SETTING = /^(\s*([\w.-]+)\s*[:=]\s*)(\S.*)$/;

function scrubGuestLine(line: string): Scrubbed {
  // Lines that begin with `#` hold the guest's description, in which even colons are percent-encoded.
  if (line.startsWith('#')) {
    const result = scrubFreeText(decodePercent(line));
    return result.redacted === 0 ? { text: line, redacted: 0 } : result;
  }
  const [, start = '', name = '', value = ''] = GUEST_SETTING.exec(line) ?? [];
  const withValue = (shownValue: string, redacted: number): Scrubbed => ({ text: start + shownValue, redacted });
  if (value === '' || value.startsWith(REDACTED)) return { text: line, redacted: 0 };
  if (name === 'sshkeys') {
    const { keys, privateKeys, scrubbed } = summarizeSshKeys(value, scrubFreeText);
    const rows = keys.map((key) => `${key.type} ${key.fingerprint ?? '-'} ${key.comment}`.trim());
    return withValue(rows.join(', '), privateKeys + scrubbed);
  }
  if (name === 'smbios1' || name === 'args') {
    const result = name === 'args' ? redactArgs(value) : scrubSmbios(value);
    return withValue(result.text, result.redacted);
  }
  if (/^(?:cipassword|env|lxc\.environment.*)$/.test(name)) return withValue(REDACTED, 1);
  const command = scrubLxcCommand(name, value);
  return command.redacted === 0 ? { text: line, redacted: 0 } : withValue(command.text, command.redacted);
}
