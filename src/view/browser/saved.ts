/** The saved report's only script. Without it, the times stay in the zone that the report was made in. */
import { timeText } from '../local-time.ts';

for (const time of document.querySelectorAll('time'))
  time.textContent = timeText(Date.parse(time.dateTime) / 1000, time.hasAttribute('data-long'));
