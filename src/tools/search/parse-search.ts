/**
 * Works out what a search text refers to. The text may be typed, or pasted from a log, a network device or one of our
 * answers.
 */

import { isIP } from 'node:net';
import { mentionsOs } from '../../pve/guests/guest-os.ts';
import { parseIpRange } from '../../pve/inventory/ip-ranges.ts';
import { isInventorySetting, parseSetting, type Setting } from '../common/match-settings.ts';
import { macDigitsOf, parseAddressQuery } from './address-book.ts';

/** The search text, and what kind of value it appears to be. */
export interface Search {
  /** The search text in lower case, without what only surrounds it: quotes, wildcards, an address's label or port. */
  readonly text: string;
  /** True for an IP address, which must match in full so that 10.0.0.1 isn't found in 10.0.0.11. */
  readonly ip: boolean;
  /** Hexadecimal digits of a MAC address, or of its beginning or end. */
  readonly mac: string | undefined;
  /** The names and VMIDs that the text refers to, such as `100` for `tap100i0`. */
  readonly names: readonly string[];
  readonly volume: { readonly storage: string | undefined; readonly name: string } | undefined;
  readonly setting: Setting | undefined;
  /** Whether the text can also be a setting's name, alone or before its value. */
  readonly matchesKeys: boolean;
  /** An operating system's name. */
  readonly os: string | undefined;
  /** True if the query looks like an address or a volume name, which can only be found by searching guest configurations. */
  readonly inConfigs: boolean;
}

/**
 * @param seesSettings false for a caller without the tools for guests. It finds a setting only by a text that its value has, and
 *   can't list settings by their names, or ask for an OS
 */
export function parseSearch(query: string, seesSettings = true): Search {
  // Limit: accents are ignored in names and tags, but not in settings and notes.
  const unquoted = query.trim().toLowerCase().replace(QUOTED, '$2').replace(TRAILING_REMARK, '');
  const address = extractAddress(unquoted);
  const text = address ?? unquoted.replace(OUTER_WILDCARDS, '');
  const ip = isIP(text) !== 0;
  const mac = macDigitsOf(text);
  const parsedSetting = address === undefined ? parseSetting(unquoted) : undefined;
  const setting = parsedSetting !== undefined && (seesSettings || isInventorySetting(parsedSetting)) ? parsedSetting : undefined;
  const os = extractOsName(text, setting);
  const volume = setting === undefined ? extractVolume(text) : undefined;
  return {
    text,
    ip,
    mac,
    names: REFERENCES.flatMap((pattern) => pattern.exec(text)?.[1] ?? []),
    volume,
    setting: setting?.name === 'os' ? undefined : setting,
    matchesKeys: seesSettings,
    os: seesSettings ? os : undefined,
    inConfigs: ip || mac !== undefined || volume !== undefined || PARTIAL_VOLUME_OR_ADDRESS.test(text),
  };
}

const QUOTED = /^(["'`])(.+)\1$/;
/** Matches the asterisks of `*web*`, but not a text of asterisks only. */
const OUTER_WILDCARDS = /^\*+(?=[^*])|(?<=[^*])\*+$/g;
/** Matches `local-lvm:vm`, `vm-100-` or `10.20.`. */
const PARTIAL_VOLUME_OR_ADDRESS = /^[a-z][\w.-]*:\S|(?:vm|base|subvol)-\d+-|^\d+\.\d+\.\d*/;

/** Matches what our own answers add after a value, such as ` (configured)`. */
const TRAILING_REMARK = / \((?:reported(?: on .+)?|configured|default(?:: .+)?|not set)\)$/;
/** Matches a label before an address, such as `inet ` or `mac address: `. */
const ADDRESS_LABEL = /^(?:ip(?:v?[46])?|mac|hwaddr|macaddr|inet6?|ether)(?: address)?\s*[\s:=]\s*/;
/** An address in a URL, after a user name or before a port. */
const EMBEDDED_ADDRESS = /^(?:[a-z]+:\/\/)?(?:[\w.-]+@)?(?:\[([\da-f:.]+)\]|(\d+\.\d+\.\d+\.\d+))(?::\d+)?(?:\/(?!\d).*)?$/;

function extractAddress(text: string): string | undefined {
  const unlabelled = text.replace(ADDRESS_LABEL, '');
  const [, v6, v4] = EMBEDDED_ADDRESS.exec(unlabelled) ?? [];
  const address = v6 ?? v4 ?? unlabelled;
  const query = parseAddressQuery(address);
  if (query?.kind !== 'ip') return query && address;
  // `192.0.2.40/24` is one host, as our answers and `ip address` show it. Only `192.0.2.0/24` is the subnet.
  const [host = ''] = address.split(/[\s/]/);
  const hasHostBits = (parseIpRange(host)?.low ?? 0n) > query.range.low;
  return hasHostBits ? host : address;
}

/** The first group of each is the name or VMID that the text refers to. */
const REFERENCES: readonly RegExp[] = [
  // A guest's interfaces on its node: tap100i0, fwpr100p0.
  /^(?:tap|veth|fwbr|fwpr|fwln)(\d{3,9})[ip]\d+$/,
  // VM 100, ct:101, /vms/100, and backups: pbs:backup/vm/100/…, vzdump-qemu-100-2026_01_31-….
  /(?:^|[/:-])(?:vms?|vmid|ct|qemu|lxc|guest|container)[\s/:#-]?(\d{3,9})(?:$|[\s/]|-\d{4}_)/,
  // 100 web, 100 (web), web (100), and the replication job 100-0.
  /^(\d{3,9})(?:\s+\(?[a-z]\S*|-\d)$/,
  /\((\d{3,9})\)$/,
  // A guest's files and its systemd scope: 100.conf, 100.fw, 100.scope.
  /(?:^|\/)(\d{3,9})\.(?:conf|fw|scope)$/,
  // A task's UPID.
  /^upid:(?:[^:]*:){5}(\d{3,9}):/,
  // node pve1, storage:local, storage/pve1/local, /pool/prod.
  /^\/?(?:nodes?|storage|pool)[\s:/]+(?:\S+\/)?(\S+)$/,
  // A host with its domain, port or user: https://pve1.example.com:8006, root@pve1.
  /^(?:https?:\/\/)?([a-z][a-z\d-]*)(?:\.[a-z]|:\d+(?:\/?$|\/#))/,
  /^[\w.-]+@([a-z][a-z\d-]*)/,
];

/** Matches `vm-100-disk-0`, `vm-100-cloudinit` or `iso/debian.iso`. */
const VOLUME_NAME = /(?:vm|base|subvol|basevol)-\d+-(?:disk-\d+|cloudinit|state-[\w-]+)|\biso\/[^/]+$/g;

/** Finds a volume in its ID, its path, its dataset or snapshot, or its device, whose dashes the device mapper doubles. */
function extractVolume(text: string): Search['volume'] {
  // The last match counts, because a linked clone's volume follows its template's.
  const name = text.replaceAll('--', '-').match(VOLUME_NAME)?.at(-1);
  return name === undefined ? undefined : { storage: /^([a-z][\w.-]*):/.exec(text)?.[1], name };
}

/** Returns the value of `os=`, or a plain text that names an operating system. */
function extractOsName(text: string, setting: Setting | undefined): string | undefined {
  if (setting === undefined) return namesOs(text) ? text : undefined;
  return setting.name === 'os' ? setting.value : undefined;
}

/** True for `debian12` or `windows server`. Words with dashes, such as `debian-12-base`, are a guest's or a file's name. */
function namesOs(text: string): boolean {
  return mentionsOs(text) && /^[a-z]+[\d.]*$|\s/.test(text);
}
