/** The view's browser entry point. */
import { systemClock } from '../../util/time/clock.ts';
import { runCard } from './run-card.ts';
import { runPage } from './run-page.ts';
import { listen, main } from './screen.ts';

listen();
const cardsTool = main.dataset['tool'];
if (cardsTool !== undefined) runCard(systemClock, cardsTool);
else runPage(systemClock, document.body.dataset['cluster'] ?? '');
