import { checkSegmentWith, type SegmentRules } from '../../api/allow-list.ts';
import { NAME_CHARACTER } from '../../util/words/user-id.ts';

/**
 * Strict patterns for path segments. The API decodes the whole path before splitting it, so encoding alone isn't enough: a `%2F`
 * becomes a separator. A segment that doesn't match is rejected before anything is sent.
 *
 * A user's name can contain `?`, `#` or `%`, but no slash. The API splits off the query first and decodes only once, so encoding
 * keeps these inside their segment.
 */
const SAFE_ID = /^[A-Za-z0-9][A-Za-z0-9_.-]{0,127}$/;

export const segments: SegmentRules = {
  node: { pattern: /^[A-Za-z0-9](?:[A-Za-z0-9-]{0,62}[A-Za-z0-9])?$/, means: 'a node name: letters, digits and dashes' },
  vmid: { pattern: /^[1-9]\d{2,8}$/, means: 'a guest id from 100 to 999999999' },
  storage: {
    pattern: /^[A-Za-z][A-Za-z0-9_.-]{0,99}$/,
    means: 'a storage id: a letter, then letters, digits, dots, dashes, underscores',
  },
  upid: {
    pattern: new RegExp(
      `^UPID:[A-Za-z0-9-]{1,63}:[0-9A-Fa-f]{8}:[0-9A-Fa-f]{8,9}:[0-9A-Fa-f]{8}:[A-Za-z0-9_.-]{1,64}:${NAME_CHARACTER}{0,128}:${NAME_CHARACTER}{1,160}:$`,
      'u',
    ),
    means: 'a task id as list_recent_tasks shows it (UPID:node:...:)',
  },
  group: { pattern: /^[A-Za-z][A-Za-z0-9_-]{0,63}$/, means: 'a security group name' },
  name: { pattern: SAFE_ID, means: 'a plain name: letters, digits, dots, dashes, underscores' },
  vnet: { pattern: /^[A-Za-z][A-Za-z0-9_-]{0,63}$/, means: 'a VNet name' },
  zone: { pattern: /^localnetwork$/, means: "the zone of a node's own bridges" },
  ipam: { pattern: SAFE_ID, means: 'an IPAM name' },
  // Backup jobs created before 7.1 have IDs that end in a colon and a number: `6c2f...:1`.
  id: {
    pattern: /^[A-Za-z0-9][A-Za-z0-9_.:-]{0,127}$/,
    means: 'an id: letters, digits, dots, dashes, underscores, colons',
  },
  userid: {
    pattern: new RegExp(`^${NAME_CHARACTER}{1,64}@[A-Za-z][A-Za-z0-9_.-]{0,31}$`, 'u'),
    means: 'a user id such as name@realm',
  },
  osdid: { pattern: /^\d{1,6}$/, means: 'the number of an OSD' },
  'pci-id-or-mapping': {
    pattern: /^(?:[0-9a-fA-F]{4}:)?[0-9a-fA-F]{2}:[0-9a-fA-F]{2}\.[0-9a-fA-F]$/,
    means: 'a PCI address such as 0000:01:00.0',
  },
  // Nested pools (`a/b`) are passed in the /pools query string instead, where a slash is harmless.
  poolid: { pattern: /^[A-Za-z0-9_.-]{1,100}$/, means: 'a pool name' },
};

/** Validates an argument that will become a path segment, before any request is sent. */
export function checkSegment(name: string, value: string | number): string {
  return checkSegmentWith(segments, name, value);
}
