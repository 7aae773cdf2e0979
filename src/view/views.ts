import type { Question, Replies } from './answers.ts';
import { backupQuestions, drawBackups } from './backups-view.ts';
import { CAPACITY_QUESTIONS } from './capacity-parts.ts';
import { drawSearchResults, findQuestions } from './find-view.ts';
import { drawGuest, guestQuestions } from './guest-view.ts';
import { drawGuestList, guestListQuestions } from './guests-view.ts';
import { drawIncidents, incidentsQuestion, parseTimeFrame } from './incidents-view.ts';
import { drawMetricsIndex, metricsIndexQuestions } from './metrics-index.ts';
import { drawMetrics, metricsQuestions } from './metrics-view.ts';
import { type About, drawOverview, overviewQuestions } from './overview.ts';
import type { ViewContext } from './parts.ts';
import type { Element } from './tree.ts';

/** A view: the tool calls that it needs, and how to draw the replies received so far. */
export interface View {
  readonly questions: Readonly<Record<string, Question>>;
  draw(context: ViewContext, replies: Replies): readonly Element[];
}

/**
 * Returns the view for a route such as `guest/100`, whose segments are URL-encoded. Unknown routes fall back to the overview.
 *
 * @param repliesTo returns the replies so far, for a view whose questions depend on an answer
 */
export function viewAt(
  address: string,
  about: About = 'cluster',
  repliesTo: (questions: View['questions']) => Replies = () => ({}),
): View {
  const overview = { questions: overviewQuestions(about), draw: drawOverview };
  if (about === 'server') return overview;
  const [name, ...segments] = address.split('/').map(decodeSegment);
  switch (name) {
    case 'guest': {
      const [id, frameName] = segments;
      if (id === undefined) return overview;
      const vmid = Number(id);
      const frame = parseTimeFrame(frameName);
      return { questions: guestQuestions(vmid, frame), draw: (context, replies) => drawGuest(context, replies, vmid, frame) };
    }
    case 'incidents': {
      const [frameName, node] = segments;
      const frame = parseTimeFrame(frameName);
      return {
        questions: { Incidents: incidentsQuestion(frame, { node }) },
        draw: (context, replies) => drawIncidents(context, replies, frame, node),
      };
    }
    case 'guests':
    case 'addresses': {
      const list = { node: segments[0], hasAddresses: name === 'addresses' };
      return { questions: guestListQuestions(list), draw: (context, replies) => drawGuestList(context, replies, list) };
    }
    case 'backups': {
      const [node] = segments;
      return { questions: backupQuestions(node), draw: (context, replies) => drawBackups(context, replies, node) };
    }
    case 'metrics': {
      const [kind, id, frame = 'day', node] = segments;
      if (kind === undefined || id === undefined)
        return { questions: metricsIndexQuestions(repliesTo(CAPACITY_QUESTIONS)), draw: drawMetricsIndex };
      return { questions: metricsQuestions({ kind, name: id, frame, node }), draw: drawMetrics };
    }
    case 'find': {
      const [query] = segments;
      if (query === undefined) return overview;
      return { questions: findQuestions(query), draw: (context, replies) => drawSearchResults(context, replies, query) };
    }
    default:
      return overview;
  }
}

function decodeSegment(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}
