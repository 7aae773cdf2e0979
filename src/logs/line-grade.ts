import type { LineGroup } from './digest.ts';
import { FAULTS, faultIn } from './faults.ts';
import { isProblem, toneOf, WARNING_PRIORITY } from './tone.ts';

interface Line extends Pick<LineGroup, 'program' | 'priority' | 'family'> {
  readonly text: string | undefined;
}

/** As in the digest, but words don't make an error of a line that was logged as less than a warning: a boot has many such. */
export function gradeOf(line: Line): LineGroup['level'] {
  const { priority, family, text = '' } = line;
  const fault = family && faultIn(family, text);
  if (fault !== undefined && FAULTS[fault.kind].grade !== 'mild') return 'error';
  const tone = toneOf(line, family, text);
  if (priority !== undefined && priority < WARNING_PRIORITY) return 'error';
  if (tone === 'error' && (priority === undefined || priority === WARNING_PRIORITY)) return 'error';
  return fault !== undefined || isProblem(tone) || priority === WARNING_PRIORITY ? 'warning' : 'info';
}
