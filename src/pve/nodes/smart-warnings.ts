import type { Smart } from './read-disks.ts';

/** Error counters that usually rise before a disk fails. The patterns match their names in SMART tables and text output. */
const COUNTERS: readonly { readonly named: RegExp; readonly what: string }[] = [
  { named: /^Reallocated_Sector_Ct$/i, what: 'reallocated sectors' },
  { named: /^Current_Pending_Sector$/i, what: 'pending sectors' },
  { named: /^(?:Offline_Uncorrectable|Reported_Uncorrect|Total uncorrected errors)$/i, what: 'uncorrectable errors' },
  { named: /^Media and Data Integrity Errors$/i, what: 'media errors' },
  { named: /^Elements in grown defect list$/i, what: 'grown defects' },
];

/**
 * Lists signs of failure such as `2216 reallocated sectors`. A disk with such errors may still pass its SMART health check. ATA
 * disks report a table; NVMe and SAS disks report plain text.
 */
export function smartWarnings({ attributes, text }: Pick<Smart, 'attributes' | 'text'>): readonly string[] {
  const reported = [...attributes.map(({ name, raw }) => ({ name, raw: raw ?? '' })), ...linesOf(text)];
  const signs = new Map<string, number>();
  for (const { name, raw } of reported) {
    const counter = COUNTERS.find(({ named }) => named.test(name));
    const count = Number.parseInt(raw.replaceAll(',', ''), 10);
    if (counter !== undefined && count > 0) signs.set(counter.what, Math.max(count, signs.get(counter.what) ?? 0));
  }
  const warning = reported.find(({ name }) => name === 'Critical Warning')?.raw;
  const spare = percentOf(reported, 'Available Spare');
  return [
    ...[...signs].map(([what, count]) => `${count} ${what}`),
    ...(warning === undefined || Number(warning) === 0 ? [] : [`critical warning ${warning}`]),
    ...(spare !== undefined && spare <= (percentOf(reported, 'Available Spare Threshold') ?? 10) ? [`${spare}% spare left`] : []),
  ];
}

interface Line {
  readonly name: string;
  readonly raw: string;
}

/** Parses lines such as `Temperature: 41 Celsius`. */
function linesOf(text: string | undefined): readonly Line[] {
  return [...(text ?? '').matchAll(/^([^:\n]+):[ \t]+(\S.*)$/gm)].map(([, name = '', raw = '']) => ({ name: name.trim(), raw }));
}

function percentOf(lines: readonly Line[], name: string): number | undefined {
  const percent = Number.parseInt(lines.find((line) => line.name === name)?.raw ?? '', 10);
  return Number.isNaN(percent) ? undefined : percent;
}
