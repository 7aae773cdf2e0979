import type { Level, LineGroup } from './digest.ts';
import { FAULTS, recogniseFault } from './faults.ts';
import { isProblem, toneOf, WARNING_PRIORITY } from './tone.ts';

interface Line extends Pick<LineGroup, 'program' | 'priority' | 'family'> {
  readonly text: string | undefined;
}

/** Goes by whether the line is a known fault, by its priority (a lower number is more severe), and by its tone. */
export function levelOfLine(line: Line): Level {
  const { priority, family, text = '' } = line;
  const fault = family && recogniseFault(family, text);
  if (fault !== undefined && FAULTS[fault.kind].seriousness !== 'mild') return 'error';
  const tone = toneOf(line, family, text);
  if (priority !== undefined && priority < WARNING_PRIORITY) return 'error';
  // A line logged as less than a warning is no error, however it sounds, because every boot has many such lines.
  const canWordsMakeError = priority === undefined || priority === WARNING_PRIORITY;
  if (tone === 'error' && canWordsMakeError) return 'error';
  const isMildFault = fault !== undefined;
  return isMildFault || isProblem(tone) || priority === WARNING_PRIORITY ? 'warning' : 'info';
}
