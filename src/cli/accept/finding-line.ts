import { faultName } from '../../findings/accept-text.ts';
import { type ClusterObjects, guestOf } from '../../findings/accepting.ts';
import { type CheckFinding, shortId } from '../../findings/check.ts';
import { titleOf } from '../../findings/finding.ts';
import { ownWord } from '../../util/words/own-command.ts';

/** The finding's name, as the command takes it. */
export function nameOf({ finding: { on, fault } }: CheckFinding): string {
  return faultName({ name: on.name, fault });
}

export function findingLine(found: CheckFinding, around: ClusterObjects): string {
  const { check, finding, severity } = found;
  const title = titleOf(finding.on) === finding.on.name ? undefined : finding.on.title;
  const label = [ownWord(nameOf(found)), guestOf(finding.on, around)?.name ?? title].filter(Boolean).join(' ');
  return `${severity}  ${shortId(check)}  ${check.what}: ${label} (${finding.evidence})`;
}
