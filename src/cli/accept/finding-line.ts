import { faultName } from '../../findings/accept-text.ts';
import { type ClusterObjects, guestOf } from '../../findings/accepting.ts';
import { type CheckFinding, shortId } from '../../findings/check.ts';
import { titleOf } from '../../findings/finding.ts';
import { ownWord } from '../../util/words/own-command.ts';

/** The finding's name, as the command takes it. */
export function nameOf({ finding: { on, fault } }: CheckFinding): string {
  return faultName({ name: on.name, fault });
}

export function findingLine(checkFinding: CheckFinding, clusterObjects: ClusterObjects): string {
  const { check, finding, severity } = checkFinding;
  const title = titleOf(finding.on) === finding.on.name ? undefined : finding.on.title;
  const label = [ownWord(nameOf(checkFinding)), guestOf(finding.on, clusterObjects)?.name ?? title].filter(Boolean).join(' ');
  return `${severity}  ${shortId(check)}  ${check.what}: ${label} (${finding.evidence})`;
}
