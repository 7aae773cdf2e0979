import { type Report, throttled } from '../../server/throttled.ts';
import { systemClock } from '../../util/time/clock.ts';

/** The part of a stream, such as `process.stderr`, that is needed to show progress. */
export interface ProgressScreen {
  readonly isTTY?: boolean | undefined;
  write(text: string): unknown;
}

/** Shows the progress of a call; `end` clears the line. */
export interface ProgressLine {
  readonly report: Report;
  end(): void;
}

const ERASE = '\r\u001b[K';

/**
 * Shows progress: overwrites a single line on a terminal, otherwise prints one line per update.
 *
 * @param now returns the current time in milliseconds
 */
export function progressLine(screen: ProgressScreen, now: () => number = systemClock.now): ProgressLine {
  let shown = false;
  return {
    report: throttled((done, total) => {
      const text = `${done} of ${total} read`;
      screen.write(screen.isTTY === true ? `${ERASE}${text}` : `mcp-proxmox call: ${text}\n`);
      shown = screen.isTTY === true;
    }, now),
    end() {
      if (shown) screen.write(ERASE);
    },
  };
}
