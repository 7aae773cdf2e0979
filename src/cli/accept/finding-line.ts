import { faultName } from '../../findings/accept-text.ts';
import { type ClusterObjects, guestOf } from '../../findings/accepting.ts';
import { type CheckFinding, shortId } from '../../findings/check.ts';
import { evidenceWithDoubt } from '../../findings/evidence.ts';
import { titleOf } from '../../findings/finding.ts';
import { whatHappened } from '../../findings/titles.ts';
import { ownWord } from '../../util/words/own-command.ts';

/** Returns the finding's name as `accept` takes it, e.g. `502:scsi1`. */
export function acceptNameOf({ finding: { on, fault } }: CheckFinding): string {
  return faultName({ name: on.name, fault });
}

/**
 * Formats a finding for the terminal. Its name is quoted for the shell where needed, and followed by the guest's name or the
 * object's title.
 */
export function findingLine(checkFinding: CheckFinding, clusterObjects: ClusterObjects): string {
  const { check, finding, severity } = checkFinding;
  const object = finding.on;
  const distinctTitle = titleOf(object) === object.name ? undefined : object.title;
  const description = guestOf(object, clusterObjects)?.name ?? distinctTitle;
  const quotedName = ownWord(acceptNameOf(checkFinding));
  const label = [quotedName, description].filter(Boolean).join(' ');
  return `${severity}  ${shortId(check)}  ${whatHappened(checkFinding)}: ${label} (${evidenceWithDoubt(finding)})`;
}
