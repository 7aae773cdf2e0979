import { openRecording, type RecordingOptions } from '../recorded/open-recording.ts';
import type { RecordedRole } from '../recorded/recording-set.ts';

/** The lines of one answer about a recorded cluster. */
export async function linesOfRecorded(
  role: RecordedRole,
  tool: string,
  args = {},
  options: RecordingOptions = {},
): Promise<readonly string[]> {
  const recording = openRecording(role, options);
  const { text } = await recording.call(tool, args).finally(recording.close);
  return text.split('\n');
}
