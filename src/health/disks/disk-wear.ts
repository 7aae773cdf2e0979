/**
 * Works out how much of an SSD's rated life is left. Each SMART attribute of a SATA drive has a normalised value and a raw
 * value. Makers disagree on what those mean, and smartctl gives its default names to the attributes of drives that it
 * doesn't know. So no attribute is taken on trust, and `weighWear` goes through three steps:
 * 1. List the percentages that each wear attribute could mean (`WEAR_ATTRIBUTES`).
 * 2. Drop those that the drive's erase count rules out (`plausibleMeanings`).
 * 3. Accept a result only if the attributes agree (`agreedLifeLeft`).
 */

import type { Disk } from '../../pve/nodes/read-disks.ts';
import type { SmartAttribute } from '../../pve/nodes/read-smart.ts';

export interface Wear {
  /** From 0 to 1; undefined if unknown. */
  readonly lifeLeft: number | undefined;
  /** The drive's wear attributes if they give no clear result; otherwise empty. */
  readonly undecided: readonly SmartAttribute[];
}

/**
 * The percentages of life left that an attribute could mean: `[95]` if it is clear, `[5, 95]` if it can be read both ways,
 * and `[]` if it says nothing.
 */
type Meanings = readonly number[];

interface AttributeValues {
  readonly normalised: number;
  /** NaN unless the raw value is one decimal number. */
  readonly raw: number;
  readonly rawText: string;
  /** Whether the drive has a failure threshold for the attribute. That proves that the normalised value counts down. */
  readonly hasThreshold: boolean;
}

/**
 * How to interpret each wear attribute. The patterns match its id and name, as in `177 Wear_Leveling_Count`. The first match
 * decides.
 */
const WEAR_ATTRIBUTES: readonly (readonly [RegExp, (values: AttributeValues) => Meanings])[] = [
  [/^230 (?:Media_Wearout_Indicator|Perc_Write\/Erase_Count)$/, fromEncodedLifeUsed],
  [/^202 Percent_Lifetime_Remain$|(?:Life|Lifetime)_Used%?$/, fromRawLifeUsed],
  [/ Wear_Leveling_Count$/, fromNormalised],
  [/ Media_Wearout_Indicator$/, fromNormalisedOrMirrored],
  // With a threshold, the normalised value is the life left, and the raw value may hold flags.
  [/ SSD_Life_Left$/, (values) => (values.hasThreshold ? fromNormalised(values) : fromNormalisedOrRaw(values))],
  [/(?:Life|Lifetime)_(?:Left|Remain)|Remaining_Life/, fromNormalisedOrRaw],
  [/^(?:202|231) Unknown_SSD_Attribute$/, fromUnnamedAttribute],
];

/**
 * Matches the attributes whose raw value says how often the flash has been erased, such as `Ave_Block-Erase_Count`. The more
 * exact come first.
 */
const ERASE_COUNTER_NAMES = [
  /^(?:Max)?(?:Avg|Ave|Average)_?(?:Block-|Write\/|Program\/)?(?:Erase|PE)_C/,
  /^Wear_Leveling_Count$/,
];

/** Hardly any flash is rated for fewer erase cycles. On all flash but SLC, this many use up more than 1% of its life. */
const FEWEST_RATED_CYCLES = 500;

/** Attributes that are further apart, in percentage points, contradict each other. */
const MAX_SPREAD_POINTS = 25;

export function weighWear({ type, smart, lifeLeft }: Disk): Wear {
  // For a SATA SSD, Proxmox VE's own figure is the value of one attribute, unchecked.
  if (smart === undefined) return { lifeLeft: type === 'ssd' ? undefined : lifeLeft, undecided: [] };
  const wearAttributes = smart.attributes.flatMap((attribute) => {
    const meaningsOf = WEAR_ATTRIBUTES.find(([pattern]) => pattern.test(`${attribute.id} ${attribute.name}`))?.[1];
    return meaningsOf === undefined ? [] : [{ attribute, meanings: meaningsOf(parseValues(attribute)) }];
  });
  // NVMe and SAS disks report one standard figure.
  if (wearAttributes.length === 0) return { lifeLeft: lifeLeft ?? smart.lifeLeft, undecided: [] };
  const cycles = eraseCycles(smart.attributes);
  const percent = agreedLifeLeft(wearAttributes.map(({ meanings }) => plausibleMeanings(meanings, cycles)));
  if (percent !== undefined) return { lifeLeft: percent / 100, undecided: [] };
  return { lifeLeft: undefined, undecided: wearAttributes.map(({ attribute }) => attribute) };
}

/** For example, `wear unknown: SSD_Life_Left 5 (raw 95)`. Undefined if there is no doubt to show. */
export function undecidedWearText({ undecided }: Wear): string | undefined {
  const attributeTexts = undecided.map(({ name, value, raw }) => `${name} ${value ?? '?'} (raw ${raw ?? '?'})`);
  return attributeTexts.length === 0 ? undefined : `wear unknown: ${attributeTexts.join(' and ')}`;
}

function parseValues({ value, raw = '', threshold }: SmartAttribute): AttributeValues {
  return {
    normalised: Number(value),
    raw: /^\d+$/.test(raw) ? Number(raw) : NaN,
    rawText: raw,
    hasThreshold: Number(threshold) > 0,
  };
}

/** Takes the normalised value as the life left. */
function fromNormalised({ normalised, hasThreshold }: AttributeValues): Meanings {
  // Worn out, or new: an attribute that the firmware doesn't use often stays at 0.
  if (normalised === 0 && !hasThreshold) return [0, 100];
  return normalised <= 100 ? [normalised] : [];
}

/**
 * Takes the normalised value, unless the raw value mirrors it: the two add up to about 100, as 5 and 95 do. Either can then be
 * the life left, and the other the life used, depending on the firmware.
 */
function fromNormalisedOrMirrored(values: AttributeValues): Meanings {
  const { normalised, raw, hasThreshold } = values;
  const addsUpTo100 = Math.abs(normalised + raw - 100) <= 2;
  const isMirrored = !hasThreshold && raw > 0 && normalised < 100 && addsUpTo100;
  return isMirrored ? [normalised, Math.min(raw, 100)] : fromNormalised(values);
}

/** Also considers the raw value, because many controllers count down there, and keep the normalised value at 100 or 0. */
function fromNormalisedOrRaw(values: AttributeValues): Meanings {
  const { normalised, raw } = values;
  // A raw 0 or 1 can be a worn drive's life left, or a new drive's life used.
  if (normalised === 100 && raw <= 1) return [raw, 100];
  if (normalised === 100 && raw <= 100) return [raw];
  if (normalised === 0 && raw > 1 && raw <= 100) return [0, raw];
  return fromNormalisedOrMirrored(values);
}

/**
 * Interprets attributes 202 and 231 if smartctl has no name for them. They usually hold the life left, but without a name to
 * confirm that, only a value with a threshold can raise an alarm.
 */
function fromUnnamedAttribute(values: AttributeValues): Meanings {
  const { normalised, raw, hasThreshold } = values;
  if (hasThreshold) return fromNormalised(values);
  const bothLookHealthy = raw > 50 && raw <= normalised && normalised <= 100;
  return bothLookHealthy ? [raw] : [];
}

/** Interprets an attribute whose raw value is the percentage of life used. */
function fromRawLifeUsed(values: AttributeValues): Meanings {
  const { normalised, raw } = values;
  // The raw value goes on past 100. The normalised one then stops, or wraps around as a byte: it is 251 at 105% used.
  const hasStoppedOrWrapped = normalised <= 1 || (normalised + raw) % 256 === 100;
  if (raw >= 100 && hasStoppedOrWrapped) return [0];
  if (normalised === 100 && raw < 100) return [100 - raw];
  return fromNormalised(values);
}

/**
 * Interprets a raw value that encodes the life used in one of three forms. Each of these means 5%:
 * - `0x050000000000`: the first byte
 * - `0 0 1280`: the upper byte of the last 16-bit word
 * - `500`: hundredths of a percent
 */
function fromEncodedLifeUsed({ raw, rawText }: AttributeValues): Meanings {
  const hex = /^0x([\da-f]{2})[\da-f]{10}$/i.exec(rawText)?.[1];
  const word = /^\d+ \d+ (\d+)$/.exec(rawText)?.[1];
  // The forms that don't apply give NaN.
  const usedPercentages = [Number(`0x${hex}`), Number(word) / 256, raw < 2 ** 16 ? raw / 100 : NaN];
  return usedPercentages.filter(Number.isFinite).map((used) => Math.max(0, 100 - Math.floor(used)));
}

function eraseCycles(attributes: readonly SmartAttribute[]): number | undefined {
  const [counter] = ERASE_COUNTER_NAMES.flatMap((pattern) => attributes.filter(({ name }) => pattern.test(name)));
  const cycles = Number.parseInt(counter?.raw ?? '', 10);
  // A larger number is several counts in one.
  return cycles < 2 ** 24 ? cycles : undefined;
}

/** Drops what the erase count rules out: a much-erased drive isn't new, and a little-erased one isn't mostly worn. */
function plausibleMeanings(meanings: Meanings, cycles: number | undefined): Meanings {
  if (cycles === undefined) return meanings;
  if (cycles >= FEWEST_RATED_CYCLES) return meanings.filter((left) => left < 100);
  // Not every such counter counts cycles, so a low count only chooses between two meanings, and never overrules a clear one.
  if (meanings.length === 1) return meanings;
  // What would be left of the weakest flash after this many cycles.
  const leastLifeLeft = 100 - (100 * cycles) / FEWEST_RATED_CYCLES;
  return meanings.filter((left) => left >= Math.min(50, leastLifeLeft));
}

/**
 * Returns the percentage of life left that the attributes agree on, or undefined. Those below 100 decide. An attribute at
 * 100 may just not be counting, so it decides only if no other casts doubt.
 */
function agreedLifeLeft(attributes: readonly Meanings[]): number | undefined {
  const unambiguous = attributes.filter((meanings) => spreadOf(meanings) <= MAX_SPREAD_POINTS).flat();
  const worn = unambiguous.filter((left) => left < 100);
  if (worn.length > 0) return spreadOf(worn) <= MAX_SPREAD_POINTS ? Math.min(...worn) : undefined;
  const isDoubted = attributes.some((meanings) => meanings.length > 0 && !meanings.includes(100));
  return unambiguous.length > 0 && !isDoubted ? 100 : undefined;
}

function spreadOf(percentages: Meanings): number {
  return Math.max(...percentages) - Math.min(...percentages);
}
