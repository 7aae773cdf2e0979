/** The saved report's only script. It converts the times from the zone that the report was made in to the reader's. */
import { timeText } from '../local-time.ts';

for (const time of document.querySelectorAll('time'))
  time.textContent = timeText(Date.parse(time.dateTime) / 1000, time.hasAttribute('data-long'));
