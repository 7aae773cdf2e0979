import { clusterNameInReplies } from '../answers.ts';
import { h } from '../tree.ts';
import { type View, viewAt } from '../views.ts';
import { main, onClick, paint, routeOf } from './screen.ts';
import { askServer } from './source.ts';
import { createStore, noticeAfter, REFRESHING } from './store.ts';

/**
 * Shows the view that the URL's fragment names, and redraws it as each answer arrives.
 *
 * @param configured the cluster's name, as far as the server knows it; if empty, it is taken from an answer
 */
export function runPage(configured: string): void {
  let cluster = configured;
  let notice = '';
  const route = (): string => location.hash.slice(1);
  const about = main.dataset['about'] === 'server' ? 'server' : 'cluster';
  const store = createStore(askServer, draw);
  const currentView = (): View => viewAt(route(), about, store.repliesTo);

  function draw(): void {
    const view = currentView();
    const replies = store.repliesTo(view.questions);
    cluster ||= clusterNameInReplies(replies);
    paint(h('p.muted', notice), view.draw({ cluster, card: false, live: true }, replies));
    document.title = `${main.querySelector('h1')?.textContent ?? ''} ${cluster}`;
    if (cluster !== '') document.querySelector('nav b')?.replaceChildren(cluster);
    for (const link of document.querySelectorAll('nav a'))
      link.toggleAttribute('aria-current', routeOf(link) === route().split('/')[0]);
  }

  async function refresh(): Promise<void> {
    notice = REFRESHING;
    draw();
    notice = noticeAfter(await store.refresh(currentView().questions));
    draw();
  }

  /** A click on a link to the current view refreshes it. Other links are handled by `hashchange`. */
  onClick('a', (link) => {
    if (routeOf(link) === route()) void refresh();
  });
  document.addEventListener('submit', (event) => {
    event.preventDefault();
    const query = document.querySelector('input')?.value.trim() ?? '';
    if (query !== '') location.hash = `find/${encodeURIComponent(query)}`;
  });
  addEventListener('hashchange', () => {
    notice = '';
    // Start afresh, or the new view's sections would be open where those of the old one were.
    main.replaceChildren();
    draw();
    main.focus({ preventScroll: true });
    scrollTo(0, 0);
  });
  draw();
}
