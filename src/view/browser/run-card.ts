import type { Clock } from '../../util/time/clock.ts';
import { clusterNameInReply, type Failure, isFailed, NOT_DELIVERED, type Question, type Reply } from '../answers.ts';
import { drawCard, type Result } from '../card.ts';
import { link, type View, type ViewContext } from '../parts.ts';
import { describeRefresh, type ReadState } from '../read-state.ts';
import { type Child, h } from '../tree.ts';
import { viewAt } from '../views.ts';
import { connectHost } from './host.ts';
import { leaveView, returnToPlace } from './place.ts';
import { onChoice, onClick, paint, routeOf } from './screen.ts';
import { createStore } from './store.ts';

/** The route of the answer that the model got. */
const ANSWER_ROUTE = 'answer';
const DATA_DROPPED: Failure = { error: "The chat didn't pass on the data.", kind: NOT_DELIVERED };

/** Shows the result of a tool call in a chat. Other views are read only when the user follows a link. */
export function runCard(clock: Clock, tool: string): void {
  // The result of the call that opened the card. It has data to draw (`answer`), only text (`lines`), or an `error`, or was
  // cancelled.
  let openingResult: Result | undefined;
  let route = ANSWER_ROUTE;
  let cluster = '';
  // How the refresh of the opening call went. The store knows that of the other views.
  let openingState: ReadState = { isRefreshing: false };

  const host = connectHost(tool, (outcome) => {
    showResult(outcome);
    // If only text arrived, ask again: the host has dropped the data, or the server couldn't know that there is a card.
    if ('lines' in outcome) void refreshAnswer();
  });
  const store = createStore(clock, ask, (reply) => {
    cluster ||= clusterNameInReply(reply);
    draw();
  });
  const currentView = (): View => viewAt(route, 'cluster', store.repliesTo);

  async function ask(question: Question): Promise<Reply> {
    const reply = await host.call(question);
    return 'answer' in reply || 'error' in reply ? reply : DATA_DROPPED;
  }

  function showResult(latest: Result): void {
    openingResult = latest;
    if ('answer' in latest) cluster ||= clusterNameInReply(latest);
    draw();
  }

  function canRefresh(): boolean {
    return host.canCall() && (route !== ANSWER_ROUTE || host.opening() !== undefined);
  }

  /**
   * Repeats the call, and shows its result if that has data, or if the card has neither data nor text yet. Otherwise the
   * card stays as it is, and this returns why: the call's error, or `DATA_DROPPED` if the call had brought data before.
   */
  async function repeatOpeningCall(question: Question): Promise<Failure | undefined> {
    const latest = await host.call(question);
    const showsDataOrText = openingResult !== undefined && ('answer' in openingResult || 'lines' in openingResult);
    if ('answer' in latest || !showsDataOrText) showResult(latest);
    else if ('error' in latest) return latest;
    else if (openingResult !== undefined && 'answer' in openingResult) return DATA_DROPPED;
    return undefined;
  }

  async function refreshAnswer(): Promise<void> {
    const openingCall = host.opening();
    if (!host.canCall() || openingCall === undefined || openingState.isRefreshing) return;
    openingState = { isRefreshing: true };
    draw();
    openingState = { isRefreshing: false, failure: await repeatOpeningCall(openingCall) };
    draw();
  }

  function refresh(): void {
    if (route === ANSWER_ROUTE) void refreshAnswer();
    else store.refresh(currentView().questions);
    draw();
  }

  function footer(state: ReadState, hasFailed: boolean): Child {
    const button = h('button', { type: 'button', 'data-again': true }, hasFailed ? 'Try again' : 'Refresh');
    return (
      openingResult !== undefined && h('footer', h('p.muted', { role: 'status' }, describeRefresh(state)), canRefresh() && button)
    );
  }

  function draw(): void {
    const context: ViewContext = { cluster, card: true, live: host.canCall() };
    if (route === ANSWER_ROUTE) {
      paint(
        drawCard(context, openingResult, openingState.isRefreshing),
        footer(openingState, openingResult === undefined || !('answer' in openingResult)),
      );
      returnToPlace();
      return;
    }
    const view = currentView();
    const replies = store.repliesTo(view.questions);
    const hasFailed = Object.values(replies).some(isFailed);
    // Chat clients have no back button.
    paint(
      h('p.muted', link(context, ANSWER_ROUTE, '‹ Back to the answer')),
      view.draw(context, replies),
      footer(store.stateOf(view.questions), hasFailed),
    );
    returnToPlace();
  }

  onClick('[data-again]', refresh);
  onClick('a', (target, event) => {
    event.preventDefault();
    const from = route;
    route = routeOf(target);
    leaveView({ from, link: target, backTo: route === ANSWER_ROUTE ? route : undefined });
    store.beginVisit();
    draw();
  });
  onChoice(clock, (chosen) => {
    route = chosen;
    draw();
  });
  draw();
}
