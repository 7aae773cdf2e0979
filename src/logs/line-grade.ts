import type { LineGroup } from './digest.ts';
import { FAULTS, recogniseFault } from './faults.ts';
import { isProblem, toneOf, WARNING_PRIORITY } from './tone.ts';

interface Line extends Pick<LineGroup, 'program' | 'priority' | 'family'> {
  readonly text: string | undefined;
}

/**
 * Returns the level of a single journal line, from three things: whether it is a known fault, its syslog priority (a lower
 * number is more severe), and its tone, which is how its words sound.
 */
export function gradeOf(line: Line): LineGroup['level'] {
  const { priority, family, text = '' } = line;
  const fault = family && recogniseFault(family, text);
  if (fault !== undefined && FAULTS[fault.kind].grade !== 'mild') return 'error';
  const tone = toneOf(line, family, text);
  if (priority !== undefined && priority < WARNING_PRIORITY) return 'error';
  // A line logged as less than a warning is no error, however it sounds, because every boot has many such lines.
  const canWordsMakeError = priority === undefined || priority === WARNING_PRIORITY;
  if (tone === 'error' && canWordsMakeError) return 'error';
  const isMildFault = fault !== undefined;
  return isMildFault || isProblem(tone) || priority === WARNING_PRIORITY ? 'warning' : 'info';
}
