/**
 * Judges a disk by its SMART data. Most dying disks still say PASSED, so the counters matter more than that word. An
 * attribute has a `raw` value, usually a count, and a normalised `value`, which falls below 100 as the disk degrades.
 */

import { isAlarm } from '../../findings/severity.ts';
import type { Disk } from '../../pve/nodes/read-disks.ts';
import type { Smart, SmartAttribute } from '../../pve/nodes/read-smart.ts';
import { undecidedWearText, weighWear } from './disk-wear.ts';

/** A sign of a problem in a disk's SMART data. */
interface DiskSign {
  /** What is wrong, without figures: `reallocated sectors`. */
  readonly what: string;
  /** For example, `37 reallocated sectors`. */
  readonly text: string;
  readonly severity: 'critical' | 'warning' | 'info';
}

export interface DiskVerdict {
  /** Whether the disk itself reports that it is failing. */
  readonly failing: boolean;
  /** Set if the disk is too hot, e.g. `84 Celsius`. */
  readonly heat: string | undefined;
  /** Remaining lifetime, 0..1; undefined if unknown. */
  readonly lifeLeft: number | undefined;
  /** Empty if there are none, or if the disk's SMART values weren't read. */
  readonly signs: readonly DiskSign[];
}

const CABLE_ERRORS = 'CRC errors on its cable';

/** Error counters that rise before a disk fails, by their names in SMART tables and text output. Lower counts are only info. */
const FAILURE_COUNTERS: readonly {
  readonly named: RegExp;
  readonly what: string;
  readonly warning: number;
  readonly critical: number;
}[] = [
  {
    named: /^(?:Reallocated_Sector_Ct|Reallocate_NAND_Blk_Cnt|Retired_Block_Count)$/i,
    what: 'reallocated sectors',
    warning: 5,
    critical: 1_000,
  },
  // Pending sectors can't be read. One bad spot counts as eight, on a disk with physical sectors of 4 KiB.
  { named: /^Current_Pending_Sector$/i, what: 'pending sectors', warning: 1, critical: 16 },
  {
    named: /^(?:Offline_Uncorrectable|Reported_Uncorrect|Uncorrectable_Error_Cnt|Total uncorrected errors)$/i,
    what: 'uncorrectable errors',
    warning: 1,
    critical: 1_000,
  },
  { named: /^Media and Data Integrity Errors$/i, what: 'media errors', warning: 1, critical: 1_000 },
  { named: /^Elements in grown defect list$/i, what: 'grown defects', warning: 5, critical: 1_000 },
  // This counter is never reset, so it may tell of a cable that was replaced years ago.
  { named: /^(?:UDMA_|SATA_)?CRC_Error_Count$/i, what: CABLE_ERRORS, warning: Infinity, critical: Infinity },
];

/** The bits of an NVMe disk's "Critical Warning". Any of them makes smartctl say FAILED. */
const NVME_HEAT = 0x02;
const NVME_WARNINGS: ReadonlyMap<number, string> = new Map([
  [0x01, 'spare blocks running out'],
  [0x04, 'reliability degraded'],
  [0x08, 'switched to read-only'],
  [0x10, 'power-loss protection failed'],
]);

/**
 * The temperatures at which a hard disk is too hot, in degrees Celsius. They are rated for 55 to 65, but most have no threshold,
 * and so never flag it. A reading beyond this range is a filler.
 */
const HARD_DISK_HEAT = { from: 60, below: 100 };
/** SMART holds a temperature in a signed byte. A larger raw value packs several figures, or is a filler. */
const MAX_CELSIUS = 127;
/** The SMART values that show a hard disk: those of a SATA disk's moving parts, and a SAS disk's temperature. */
const HARD_DISK_VALUES = ['Spin_Retry_Count', 'Seek_Error_Rate', 'Current Drive Temperature'];

export function judgeDisk(disk: Disk): DiskVerdict {
  const { health, smart } = disk;
  const values = rawValuesOf(smart);
  const nvmeWarningBits = Number(values.get('Critical Warning') ?? 0);
  const failed = failedAttributes(smart?.attributes ?? []);
  const heatAttribute = failed.find(isTemperature);
  const temperature =
    heatAttribute === undefined ? values.get('Temperature') : `${Number.parseInt(heatAttribute.raw ?? '', 10)} Celsius`;
  const isOnlyHot = nvmeWarningBits === NVME_HEAT;
  const isHot = heatAttribute !== undefined || (nvmeWarningBits & NVME_HEAT) !== 0;
  return {
    failing: health !== undefined && !/^(?:passed|ok)$/i.test(health) && !isOnlyHot,
    heat: isHot ? (temperature ?? 'unknown') : hardDiskHeat(disk),
    lifeLeft: weighWear(disk).lifeLeft,
    signs: [
      ...counterSigns(disk),
      ...[...NVME_WARNINGS].flatMap(([bit, text]): DiskSign[] =>
        (nvmeWarningBits & bit) === 0 ? [] : [{ what: text, text, severity: 'critical' }],
      ),
      ...spareSigns(values),
      ...failed
        .filter((attribute) => !isTemperature(attribute) && !FAILURE_COUNTERS.some(({ named }) => named.test(attribute.name)))
        .map(({ name }): DiskSign => ({ what: name, text: `${name} failed`, severity: 'warning' })),
    ],
  };
}

function hardDiskHeat(disk: Disk): string | undefined {
  const degrees = temperatureOf(disk) ?? 0;
  const isHot = degrees >= HARD_DISK_HEAT.from && degrees < HARD_DISK_HEAT.below;
  return isHot && isHardDisk(disk) ? `${degrees} Celsius` : undefined;
}

/**
 * Behind SAS or USB, Proxmox VE calls hard disks and some SSDs alike `unknown` or `usb`, and an SSD even `hdd`, with a speed of 0.
 * Their SMART values tell them apart.
 */
function isHardDisk(disk: Disk): boolean {
  if (disk.type === 'ssd' || disk.type === 'nvme') return false;
  if (disk.type === 'hdd' && disk.rpm !== 0) return true;
  const values = rawValuesOf(disk.smart);
  return weighWear(disk).lifeLeft === undefined && HARD_DISK_VALUES.some((name) => values.has(name));
}

/**
 * Returns the `what` of every sign that the disk's SMART data could show. Only for those does a missing sign mean that all
 * is well.
 */
export function measuredSigns({ smart }: Disk): readonly string[] {
  const names = [...rawValuesWithoutPacked(smart)].flatMap(([name, raw]) => (/^\d/.test(raw) ? [name] : []));
  return [
    ...FAILURE_COUNTERS.filter(({ named }) => names.some((name) => named.test(name))).map(({ what }) => what),
    ...(names.includes('Critical Warning') ? NVME_WARNINGS.values() : []),
    ...(names.includes('Available Spare') ? ['spare'] : []),
    ...names,
  ];
}

/** Counters that prove no failure, but can explain a symptom. `from` is the lowest count worth showing. */
const SYMPTOM_COUNTERS: readonly { readonly named: RegExp; readonly from: number }[] = [
  { named: /^(?:Command_Timeout|Spin_Retry_Count|Calibration_Retry_Count|End-to-End_Error|Runtime_Bad_Block)$/i, from: 1 },
  { named: /^(?:Program|Erase)_Fail_(?:Cnt|Count)|^Reallocated_Event_Count$|^SATA_(?:Phy_Error|Downshift|Interfac)/i, from: 1 },
  { named: /^(?:Warning|Critical) +Comp\. Temperature Time$|^Thermal Temp\. \d Transition Count$/i, from: 1 },
  { named: /^Non-medium error count$/i, from: 1_000 },
  // Most hard disks are rated for 300,000 or 600,000.
  { named: /^Load_Cycle_Count$/i, from: 300_000 },
];

/**
 * Lists the unusual counters, e.g. `Command_Timeout 14`. The raw values are the disk's own, and their meaning differs
 * between makers.
 */
export function oddCounters(disk: Disk): readonly string[] {
  const highCounters = [...rawValuesOf(disk.smart)]
    .filter(([name, raw]) => SYMPTOM_COUNTERS.some(({ named, from }) => named.test(name) && parseCount(raw) >= from))
    .map(([name, raw]) => `${name.replace(/ +/g, ' ')} ${raw}`);
  const packed = packedCounters(disk.smart).map(
    ({ name, raw = '' }) => `${name} 0x${parseCount(raw).toString(16)} (not a count)`,
  );
  const wear = undecidedWearText(weighWear(disk));
  return [...highCounters, ...packed, ...(wear === undefined ? [] : [wear])];
}

/** In degrees Celsius. */
export function temperatureOf({ smart }: Disk): number | undefined {
  const values = rawValuesOf(smart);
  const raw = ['Temperature_Celsius', 'Airflow_Temperature_Cel', 'Temperature', 'Current Drive Temperature'].flatMap(
    (name) => values.get(name) ?? [],
  );
  return raw.map(parseCount).find((degrees) => degrees > 0 && degrees <= MAX_CELSIUS);
}

function parseCount(raw: string): number {
  return Number.parseInt(raw.replaceAll(',', ''), 10) || 0;
}

/** Whether a disk that doesn't report failure has signs that call for action. */
export function hasErrors({ failing, signs }: DiskVerdict): boolean {
  return !failing && signs.some(isAlarm);
}

/** Whether the signs point to the cable, backplane or controller, and none to the disk itself. */
export function blamesCable({ signs }: DiskVerdict): boolean {
  return signs.length > 0 && signs.every(({ what }) => what === CABLE_ERRORS);
}

/** The attributes that are failing now. `Past` marks one that has recovered, typically the temperature after a hot day. */
export function failedAttributes(attributes: readonly SmartAttribute[]): readonly SmartAttribute[] {
  return attributes.filter(({ failed }) => failed !== undefined && !/past/i.test(failed));
}

function isTemperature({ name }: SmartAttribute): boolean {
  return /temperature/i.test(name);
}

/** Raw values by name. ATA disks report a table; NVMe and SAS disks report lines such as `Temperature: 41 Celsius`. */
function rawValuesOf(smart: Smart | undefined): ReadonlyMap<string, string> {
  const lines = [...(smart?.text ?? '').matchAll(/^([^:\n]+):[ \t]+(\S.*)$/gm)];
  return new Map([
    ...(smart?.attributes ?? []).map(({ name, raw }) => [name, raw ?? ''] as const),
    ...lines.map(([, name = '', raw = '']) => [name.trim(), raw] as const),
  ]);
}

/**
 * Returns the error counters whose raw value is too large to be a count, because the firmware packs several figures, a rate
 * or a filler into it.
 */
function packedCounters(smart: Smart | undefined): readonly SmartAttribute[] {
  return (smart?.attributes ?? [])
    .filter(({ name }) => FAILURE_COUNTERS.some(({ named }) => named.test(name)))
    .filter(({ raw = '', value }) => {
      // 2^16 real errors would have lowered the normalised value, and no disk counts billions.
      const looksHealthy = Number(value) >= 100;
      const implausibleCount = looksHealthy ? 2 ** 16 : 2 ** 32;
      return parseCount(raw) >= implausibleCount;
    });
}

function rawValuesWithoutPacked(smart: Smart | undefined): ReadonlyMap<string, string> {
  const packed = packedCounters(smart);
  return new Map([...rawValuesOf(smart)].filter(([name]) => packed.every((counter) => counter.name !== name)));
}

function counterSigns({ smart, model = '' }: Disk): readonly DiskSign[] {
  const values = rawValuesWithoutPacked(smart);
  // A packed counter gives no number, but its lowered normalised value still shows that there are errors.
  const degradedCounters = packedCounters(smart).filter(({ value }) => Number(value) < 100);
  return FAILURE_COUNTERS.flatMap(({ named, what, warning, critical }): DiskSign[] => {
    const counts = [...values].flatMap(([name, raw]) => (named.test(name) ? parseCount(raw) : []));
    const count = Math.max(0, ...counts);
    const uncounted = count < warning ? degradedCounters.find(({ name }) => named.test(name)) : undefined;
    if (uncounted !== undefined) {
      const text = `${what} (number unknown, value down to ${uncounted.value})`;
      return [{ what, text, severity: what === CABLE_ERRORS ? 'info' : 'warning' }];
    }
    // The firmware of a healthy Crucial MX500 reports one pending sector every now and then.
    if (count === 0 || (count === 1 && what === 'pending sectors' && model.includes('MX500'))) return [];
    const sign = { what, text: `${count} ${what}` };
    if (count >= critical) return [{ ...sign, severity: 'critical' }];
    return [{ ...sign, severity: count >= warning ? 'warning' : 'info' }];
  });
}

function spareSigns(values: ReadonlyMap<string, string>): readonly DiskSign[] {
  const spare = Number.parseInt(values.get('Available Spare') ?? '', 10);
  const limit = Number.parseInt(values.get('Available Spare Threshold') ?? '10', 10);
  // Being at the threshold is fine: some disks have one of 100%, and virtual disks and some USB bridges report 0 for both.
  return spare < limit ? [{ what: 'spare', text: `${spare}% spare left`, severity: 'critical' }] : [];
}
