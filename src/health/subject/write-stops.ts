/** Whether a storage takes writes. Proxmox VE calls it available as long as it reports its size, whatever has happened beneath it. */

import type { Found } from '../../findings/check.ts';
import { type Dependency, dependenciesOf } from '../../pve/needs/dependencies.ts';
import type { Dependencies } from '../../pve/needs/read-dependencies.ts';
import { isAbout } from './subject.ts';

/** What such a storage is called instead, the worse first. An `impaired` one fails only some writes. */
export const WRITE_STOPS = ['unwritable', 'impaired'] as const;
type WriteStop = (typeof WRITE_STOPS)[number];

export interface JudgedDependency extends Dependency {
  readonly writeStop?: WriteStop | undefined;
}

/**
 * Marks each storage whose writes a finding stops, be that about the storage or about what it rests on.
 *
 * @param findings the accepted ones too, because accepting a fault doesn't end it
 */
export function withWriteStops(dependencies: Dependencies, findings: readonly Found[]): readonly JudgedDependency[] {
  const stoppedBy = (extent: 'all' | 'some'): readonly string[] =>
    findings.filter(({ finding }) => finding.stopsWrites === extent).flatMap((found) => storagesAffectedBy(found, dependencies));
  const stopped = { unwritable: stoppedBy('all'), impaired: stoppedBy('some') };
  return dependencies.list.map((one) => {
    const writeStop = WRITE_STOPS.find((state) => one.kind === 'storage' && stopped[state].includes(one.name));
    return writeStop === undefined ? one : { ...one, writeStop, figures: writeStop };
  });
}

/** The active storages that a finding is about, or that rest on what it is about. */
export function storagesAffectedBy(found: Found, { list, parts }: Dependencies): readonly string[] {
  return list.flatMap(({ kind, name, node, isMissing }) => {
    if (kind !== 'storage' || node === undefined || isMissing === true) return [];
    const beneath = dependenciesOf({ node, storages: [name], withoutNode: true }, parts);
    return beneath.some((one) => isAbout(found, one)) ? [name] : [];
  });
}
