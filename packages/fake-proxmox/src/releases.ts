import type { DemoRelease } from './types.ts';

/** Oldest first. */
export const RELEASES: readonly DemoRelease[] = ['7.4', '8.4', '9.0', '9.2.11', '9.3'];

export const DEFAULT_RELEASE: DemoRelease = '9.3';

export function isAtLeast({ release }: { readonly release: DemoRelease }, wanted: DemoRelease): boolean {
  return RELEASES.indexOf(release) >= RELEASES.indexOf(wanted);
}
