import type { Clock } from '../../util/time/clock.ts';
import { clusterNameInReplies } from '../answers.ts';
import type { View } from '../parts.ts';
import { drawReadState, isOutdated } from '../read-state.ts';
import { h } from '../tree.ts';
import { viewAt } from '../views.ts';
import { show } from './dom.ts';
import { currentEntry, leaveView, returnToPlace } from './place.ts';
import { main, onChoice, onClick, paint, routeOf } from './screen.ts';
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
  let route = location.hash.slice(1);
  let entry = currentEntry();
  const about = main.dataset['about'] === 'server' ? 'server' : 'cluster';
  const store = createStore(clock, askServer, draw);

  function draw(): void {
    const view = viewAt(route, about, store.repliesTo);
    questions = view.questions;
    const replies = store.repliesTo(questions);
    cluster ||= clusterNameInReplies(replies);
    paint(h('div', drawReadState(store.stateOf(questions))), view.draw({ cluster, card: false, live: true }, replies));
    showReadState();
    if (cluster !== '') document.querySelector('nav b')?.replaceChildren(cluster);
    for (const link of document.querySelectorAll('nav a'))
      link.ariaCurrent = routeOf(link) === route.split(/[/?]/)[0] ? 'page' : null;
    returnToPlace();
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
    route = location.hash.slice(1);
    entry = currentEntry();
    store.beginVisit();
    draw();
  }

  /** Opens another view, or refreshes the current one. */
  function goTo(target: string, link?: Element): void {
    if (target === route) {
      refresh();
      return;
    }
    leaveView({ from: entry, link });
    history.pushState(null, '', `#${target}`);
    openView();
  }

  function goBackOrForward(): void {
    leaveView({ from: entry, backTo: currentEntry() });
    openView();
  }

  onClick('[data-again]', refresh);
  onClick('a', (link, event) => {
    const opensElsewhere = event.ctrlKey || event.metaKey || event.shiftKey;
    if (opensElsewhere) return;
    // The browser would scroll and move the focus before the place is remembered.
    event.preventDefault();
    goTo(routeOf(link), link);
  });
  // A new filter is no new visit, so it doesn't repeat the health check, and Back skips it.
  onChoice(clock, (chosen) => {
    route = chosen;
    history.replaceState(entry, '', `#${route}`);
    draw();
  });
  document.querySelector('nav form')?.addEventListener('submit', () => {
    const query = document.querySelector('input')?.value.trim() ?? '';
    if (query !== '') goTo(`find/${encodeURIComponent(query)}`);
  });
  history.scrollRestoration = 'manual';
  addEventListener('hashchange', goBackOrForward);
  // Coming back from another site, the browser can restore the page as it was left.
  addEventListener('pageshow', ({ persisted }) => {
    if (persisted) goBackOrForward();
  });
  draw();
  tick();
}
