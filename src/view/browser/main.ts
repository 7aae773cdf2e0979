/** The view's browser entry point. Makes the tool calls, draws the data it already has, and redraws as each answer arrives. */
import { answerOf, type Reply, record, text } from '../answers.ts';
import { OVERVIEW } from '../overview.ts';
import { link, type ViewContext } from '../parts.ts';
import { h } from '../tree.ts';
import { routeOf, viewAt } from '../views.ts';
import { show } from './dom.ts';
import { connectHost } from './host.ts';
import { askServer } from './source.ts';

const main = document.querySelector('main') ?? document.body;
const card = main.classList.contains('card');
/** The cluster's name, taken from the settings or, failing that, from an answer. */
let cluster = document.body.dataset['cluster'] ?? '';
const replies = new Map<string, Reply>();
/**
 * The current route, taken from the URL fragment. When the view is embedded in a chat, it is undefined until the MCP client reports
 * which tool call opened the view.
 */
let route: string | undefined = card ? undefined : location.hash.slice(1);
/** The message shown during a refresh, or after a failed one. */
let notice = '';

function storeReply(key: string, reply: Reply): void {
  replies.set(key, reply);
  cluster ||= text(record(answerOf(reply)?.['verdict']), 'cluster') ?? '';
  draw();
}

function draw(): void {
  if (route === undefined) return;
  const view = viewAt(route);
  const known = Object.entries(view.questions).map(([name, question]) => {
    const key = JSON.stringify(question);
    if (!replies.has(key)) {
      replies.set(key, undefined);
      void ask(question).then((reply) => {
        storeReply(key, reply);
      });
    }
    return [name, replies.get(key)] as const;
  });
  const place: ViewContext = { cluster, card, live: true };
  // Chat clients have no back button, so add a link to the overview.
  const above = h('p.m', card && route !== '' && link(place, '', '‹ Overview '), notice);
  show(main, [above, ...view.draw(place, Object.fromEntries(known))]);
  document.title = `${main.querySelector('h1')?.textContent ?? ''} ${cluster}`;
  for (const button of main.querySelectorAll<HTMLButtonElement>('[data-copy]')) button.hidden = !('clipboard' in navigator);
  // Each backup map is a single tab stop; the arrow keys move between its cells.
  for (const map of main.querySelectorAll('[data-map]'))
    map.querySelectorAll('a').forEach((cell, index) => {
      cell.tabIndex = index === 0 ? 0 : -1;
    });
  for (const link of document.querySelectorAll('nav a'))
    link.toggleAttribute('aria-current', link.getAttribute('href') === `#${route.split('/')[0]}`);
}

/** Refreshes the view. The old data stays visible until new answers arrive, and is kept if the refresh fails. */
async function readAgain(): Promise<void> {
  notice = 'Refreshing …';
  draw();
  const questions = Object.values(viewAt(route ?? '').questions);
  const errors = await Promise.all(
    questions.map(async (question) => {
      const reply = await ask(question);
      if (reply !== undefined && 'error' in reply) return reply.error;
      storeReply(JSON.stringify(question), reply);
      return undefined;
    }),
  );
  const error = errors.find((each) => each !== undefined);
  notice = error === undefined ? '' : `${error} Showing the previous data.`;
  draw();
}

function go(to: string): void {
  if (!card) location.hash = to;
  else {
    route = to;
    draw();
  }
}

const ask = card
  ? connectHost({
      called: (question, reply) => {
        route = routeOf(question, reply);
        // get_cluster_overview also runs health checks, so its findings can be shown without another call.
        storeReply(JSON.stringify(question.tool === 'get_cluster_overview' ? OVERVIEW['Health'] : question), reply);
      },
    }).ask
  : askServer;

document.addEventListener('click', (event) => {
  const target = event.target instanceof Element ? event.target.closest('a, [data-copy]') : null;
  if (target instanceof HTMLAnchorElement) {
    const to = target.hash.slice(1);
    if (card) {
      event.preventDefault();
      go(to);
    } else if (to === route) void readAgain();
  } else if (target instanceof HTMLElement) {
    void navigator.clipboard.writeText(target.dataset['copy'] ?? '').then(() => {
      target.textContent = 'Copied';
    });
  }
});

document.addEventListener('submit', (event) => {
  event.preventDefault();
  const query = document.querySelector('input')?.value.trim() ?? '';
  if (query !== '') go(`find/${encodeURIComponent(query)}`);
});

const STEPS: Readonly<Record<string, number>> = { ArrowRight: 1, ArrowDown: 1, ArrowLeft: -1, ArrowUp: -1 };

document.addEventListener('keydown', (event) => {
  const map = event.target instanceof Element ? event.target.closest('[data-map]') : null;
  const step = STEPS[event.key];
  if (map === null || step === undefined) return;
  const cells = [...map.querySelectorAll('a')];
  const next = cells[cells.findIndex((cell) => cell.matches(':focus')) + step];
  if (next === undefined) return;
  event.preventDefault();
  for (const cell of cells) cell.tabIndex = cell === next ? 0 : -1;
  next.focus();
});

addEventListener('hashchange', () => {
  route = location.hash.slice(1);
  notice = '';
  draw();
  main.focus({ preventScroll: true });
  scrollTo(0, 0);
});
draw();
