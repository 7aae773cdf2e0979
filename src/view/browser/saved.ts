/** The saved report's only script. It converts the times to the reader's zone, and lets the keys move in the calendar. */
import { timeText } from '../local-time.ts';
import { moveInMap, setTabStops } from './map-keys.ts';

for (const time of document.querySelectorAll('time'))
  time.textContent = timeText(Date.parse(time.dateTime) / 1000, time.hasAttribute('data-long'));
setTabStops();
document.addEventListener('keydown', moveInMap);
