import { cleaned } from '../../answer/shown-text.ts';
import { ApiError, toApiError } from '../../api/errors.ts';
import { numberOf, type Raw, rawOf, rowsOf, textOf } from '../../api/lenient.ts';
import { onlyWith, phrase, variable } from '../../util/words/phrase.ts';
import type { Call } from '../api/call.ts';

export const BEHIND_CONTROLLER =
  "Behind a RAID controller or USB enclosure, run smartctl on the node with a device type (smartctl --scan), or use the controller's own tool.";

/** A SMART attribute, as the disk reports it. */
export interface SmartAttribute {
  readonly id: string;
  readonly name: string;
  readonly value: string | undefined;
  readonly worst: string | undefined;
  readonly threshold: string | undefined;
  readonly raw: string | undefined;
  /** The failure status, either reported by the disk or inferred from a value at or below the threshold; undefined if healthy. */
  readonly failed: string | undefined;
}

export type Smart = Readonly<ReturnType<typeof parseSmart>>;

/** Normalises `sda` or `/dev/sda` to a device path. Rejects any other format before a request is sent. */
export function devicePath(disk: string): string {
  const path = disk.startsWith('/dev/') ? disk : `/dev/${disk}`;
  if (/^\/dev\/[A-Za-z0-9][A-Za-z0-9/]{0,60}$/.test(path)) return path;
  throw new ApiError('bad-argument', `smart: ${JSON.stringify(disk.slice(0, 60))} is not a disk.`, {
    hint: phrase`Give a device such as /dev/sda${onlyWith('list_node_disks', '; list_node_disks shows them')}.`,
  });
}

/** Source: GET /nodes/{node}/disks/smart (Sys.Audit on /). */
export async function readSmart(call: Call, node: string, path: string): Promise<Smart> {
  try {
    return parseSmart((await call.get('/nodes/{node}/disks/smart', { node }, { disk: path })).data);
  } catch (thrown) {
    const error = toApiError(thrown);
    if (!isUnreadable(error)) throw error;
    throw new ApiError('upstream', phrase`smartctl can't read ${path} on ${variable('node', node)}: ${error.words}`, {
      hint: BEHIND_CONTROLLER,
      reason: error.reason,
      cause: error,
    });
  }
}

/** Whether smartctl failed because it can't talk to the device. A retry would fail in the same way. */
export function isUnreadable({ reason = '' }: ApiError): boolean {
  return /S\.M\.A\.R\.T\. data: Exit code/.test(reason);
}

/** Whether the response is empty. Since pve-storage 9.0.16, an unreadable device gives that instead of an error. */
export function isBlank({ health, attributes }: Smart): boolean {
  return health === undefined && attributes.length === 0;
}

export function parseSmart(data: unknown) {
  const row = rawOf(data);
  return {
    health: healthOf(row['health']),
    lifeLeft: lifeLeftOf(row['wearout']),
    /** The SMART attribute table, as reported by SATA and most other disks. */
    attributes: rowsOf(row['attributes']).flatMap((attribute) => {
      const name = cleaned(attribute['name']);
      if (name === undefined) return [];
      return [
        {
          id: cleaned(attribute['id']) ?? '',
          name,
          value: cleaned(attribute['value']),
          worst: cleaned(attribute['worst']),
          threshold: cleaned(attribute['threshold']),
          raw: cleaned(attribute['raw']),
          failed: failedAttribute(attribute),
        },
      ];
    }),
    /** The plain-text report that NVMe and SAS disks return instead of an attribute table. */
    text: textOf(row['text'])?.trim(),
  };
}

function failedAttribute(row: Raw): string | undefined {
  const failFlag = cleaned(row['fail']);
  if (failFlag !== undefined && failFlag !== '-') return failFlag;
  const value = numberOf(row['value']);
  const threshold = numberOf(row['threshold']);
  return value !== undefined && threshold !== undefined && threshold > 0 && value <= threshold
    ? 'at or below threshold'
    : undefined;
}

/**
 * Returns the health, or undefined if the disk doesn't report it: `UNKNOWN`, `UNKNOWN!` (some USB enclosures) or `SMART
 * Disabled`.
 */
export function healthOf(value: unknown): string | undefined {
  const text = cleaned(value);
  return text === undefined || /^(?:unknown!?|smart disabled)$/i.test(text) ? undefined : text;
}

/**
 * Returns the remaining lifetime as a fraction. The API's "wearout" counts down from 100, and on below zero once an NVMe or
 * SAS disk has exceeded its rated endurance.
 */
export function lifeLeftOf(value: unknown): number | undefined {
  const percent = numberOf(value);
  return percent === undefined || percent > 100 ? undefined : Math.max(0, percent) / 100;
}
