/** A product's release. */
export interface Release {
  readonly major: number;
  readonly minor: number;
  /** The full version string, such as `9.2.11`. */
  readonly text: string;
}

/** Parses `9.2.11`, `8.4-1` or `pve-manager/8.4.1/abc`. Returns undefined if there is no major and minor version. */
export function parseRelease(text: string): Release | undefined {
  const match = /(\d+)\.(\d+)/.exec(text);
  if (match === null) return undefined;
  return { major: Number(match[1]), minor: Number(match[2]), text };
}

/** True if the release is `wanted` (`"8.1"` or `"9.2.33"`) or newer. */
export function atLeast(release: Release, wanted: string): boolean {
  const minimum = parseRelease(wanted);
  if (minimum === undefined) throw new Error(`not a release: ${wanted}`);
  if (release.major !== minimum.major) return release.major > minimum.major;
  if (release.minor !== minimum.minor) return release.minor > minimum.minor;
  return patchOf(release) >= patchOf(minimum);
}

function patchOf({ text }: Release): number {
  return Number(/\d+\.\d+(?:\.(\d+))?/.exec(text)?.[1] ?? 0);
}
