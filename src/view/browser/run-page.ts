import type { Clock } from '../../util/time/clock.ts';
import { clusterNameInReplies } from '../answers.ts';
import { drawReadState, isOutdated } from '../read-state.ts';
import { h } from '../tree.ts';
import { type View, viewAt } from '../views.ts';
import { show } from './dom.ts';
import { main, onClick, paint, routeOf } from './screen.ts';
import { askServer } from './source.ts';
import { createStore } from './store.ts';

/** How often the age is redrawn. That is often, so that it is right as soon as a laptop wakes. */
const TICK_MS = 1_000;

/**
 * Shows the view that the URL's fragment names, and redraws it as each answer arrives.
 *
 * @param configured the cluster's name, as far as the server knows it; if empty, it is taken from an answer
 */
export function runPage(clock: Clock, configured: string): void {
  let cluster = configured;
  // The questions of the view that is on the screen.
  let questions: View['questions'] = {};
  const route = (): string => location.hash.slice(1);
  const about = main.dataset['about'] === 'server' ? 'server' : 'cluster';
  const store = createStore(clock, askServer, draw);

  function draw(): void {
    const view = viewAt(route(), about, store.repliesTo);
    questions = view.questions;
    const replies = store.repliesTo(questions);
    cluster ||= clusterNameInReplies(replies);
    paint(h('div', drawReadState(store.stateOf(questions))), view.draw({ cluster, card: false, live: true }, replies));
    showReadState();
    if (cluster !== '') document.querySelector('nav b')?.replaceChildren(cluster);
    for (const link of document.querySelectorAll('nav a'))
      link.toggleAttribute('aria-current', routeOf(link) === route().split('/')[0]);
  }

  /** Updates only the first line and the tab's title. It asks nothing. */
  function showReadState(): void {
    const state = store.stateOf(questions);
    if (main.firstElementChild !== null) show(main.firstElementChild, [drawReadState(state)]);
    const title = `${isOutdated(state) ? 'Out of date: ' : ''}${main.querySelector('h1')?.textContent ?? ''} ${cluster}`.trim();
    if (document.title !== title) document.title = title;
  }

  function tick(): void {
    showReadState();
    clock.after(TICK_MS, tick);
  }

  function refresh(): void {
    store.refresh(questions);
    showReadState();
  }

  function openView(): void {
    store.beginVisit();
    // Start afresh, or the new view's sections would be open where those of the old one were.
    main.replaceChildren();
    draw();
    main.focus({ preventScroll: true });
    scrollTo(0, 0);
  }

  onClick('[data-again]', refresh);
  /** A click on a link to the current view refreshes it. Other links are handled by `hashchange`. */
  onClick('a', (link) => {
    if (routeOf(link) === route()) refresh();
  });
  document.addEventListener('submit', (event) => {
    event.preventDefault();
    const query = document.querySelector('input')?.value.trim() ?? '';
    const results = `find/${encodeURIComponent(query)}`;
    if (results === route()) refresh();
    else if (query !== '') location.hash = results;
  });
  addEventListener('hashchange', openView);
  // Coming back from another site, the browser can restore the page as it was left.
  addEventListener('pageshow', ({ persisted }) => {
    if (persisted) openView();
  });
  draw();
  tick();
}
