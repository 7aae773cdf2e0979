import type { Question, Replies } from './answers.ts';
import { backupQuestions, drawBackups } from './backups-view.ts';
import { drawSources, SOURCES } from './capacity-parts.ts';
import { drawSearchResults, findQuestions } from './find-view.ts';
import { drawGuest, guestQuestions } from './guest-view.ts';
import { drawGuestList, guestListQuestions } from './guests-view.ts';
import { drawIncidents, frameNamed, incidentsQuestion } from './incidents-view.ts';
import { drawMetrics, metricsQuestions } from './metrics-view.ts';
import { type About, drawOverview, overviewQuestions } from './overview.ts';
import type { ViewContext } from './parts.ts';
import type { Element } from './tree.ts';

/** A view: the tool calls that it needs, and how to draw the replies received so far. */
export interface View {
  readonly questions: Readonly<Record<string, Question>>;
  draw(context: ViewContext, replies: Replies): readonly Element[];
}

/** Returns the view for a route such as `guest/100`, whose segments are URL-encoded. Unknown routes fall back to the overview. */
export function viewAt(address: string, about: About = 'cluster'): View {
  const overview = { questions: overviewQuestions(about), draw: drawOverview };
  if (about === 'server') return overview;
  const [name, first, second, third, fourth] = address.split('/').map(decodeSegment);
  if (name === 'guest' && first !== undefined) {
    const [vmid, frame] = [Number(first), frameNamed(second)];
    return { questions: guestQuestions(vmid, frame), draw: (context, replies) => drawGuest(context, replies, vmid, frame) };
  }
  if (name === 'incidents')
    return {
      questions: { Incidents: incidentsQuestion(frameNamed(first), { node: second }) },
      draw: (context, replies) => drawIncidents(context, replies, frameNamed(first), second),
    };
  if (name === 'guests' || name === 'addresses') {
    const list = { node: first, hasAddresses: name === 'addresses' };
    return { questions: guestListQuestions(list), draw: (context, replies) => drawGuestList(context, replies, list) };
  }
  if (name === 'backups')
    return { questions: backupQuestions(first), draw: (context, replies) => drawBackups(context, replies, first) };
  if (name === 'metrics' && first !== undefined && second !== undefined) {
    const measured = { kind: first, name: second, frame: third ?? 'day', node: fourth };
    return { questions: metricsQuestions(measured), draw: drawMetrics };
  }
  if (name === 'metrics') return { questions: SOURCES, draw: drawSources };
  if (name === 'find' && first !== undefined)
    return { questions: findQuestions(first), draw: (context, replies) => drawSearchResults(context, replies, first) };
  return overview;
}

function decodeSegment(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}
