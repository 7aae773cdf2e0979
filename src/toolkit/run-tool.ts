import type { Answer } from '../answer/answer.ts';
import { type CursorScope, decodeCursor, encodeCursor, withCursorArgs } from '../answer/cursor.ts';
import { redactionsIn } from '../answer/notices.ts';
import { renderAnswer } from '../answer/render.ts';
import { renderError } from '../answer/render-error.ts';
import { renderTables, type Tables } from '../answer/render-tables.ts';
import { renderViewData } from '../answer/render-view-data.ts';
import type { OutputSpec, SortKey } from '../answer/spec.ts';
import { withEarlierNames } from '../answer/with-earlier-names.ts';
import { type CallOptions, type CallStats, createCallContext } from '../api/call.ts';
import { toApiError } from '../api/errors.ts';
import type { Session } from '../api/session.ts';
import type { OutputForm } from '../config/settings.ts';
import { combineScrubbers, type Scrubber } from '../redact/text/scrub-text.ts';
import type { PagePosition, PreparedCall, Tool } from './define-tool.ts';

/** The result of a tool call: an answer, or an error as text. */
export interface ToolOutcome {
  readonly text: string;
  readonly structured: Readonly<Record<string, unknown>> | undefined;
  /** The full answer as data for the view. Set only if `RunOptions.whole` is true. */
  readonly viewData?: Readonly<Record<string, unknown>> | undefined;
  /** The answer's tables in full, for export. Set only if `RunOptions.tables` is true. */
  readonly tables?: Tables | undefined;
  /** What `Answer.kept` returned. Set only if `RunOptions.keeps` is true. */
  readonly reportData?: unknown;
  readonly isError: boolean;
  readonly stats: CallStats;
  /** The error kind, for exit codes and the audit log. An answer that reports that no server responded has one too. */
  readonly errorKind: string | undefined;
}

export interface RunOptions extends CallOptions {
  readonly form: OutputForm;
  readonly maxChars: number;
  /** Also return the whole answer as data, for the view. */
  readonly withViewData?: boolean | undefined;
  /** Also return the answer's tables in full, for export. */
  readonly tables?: boolean | undefined;
  /** Also return what the answer keeps for the report. */
  readonly withReportData?: boolean | undefined;
}

const MAX_ERROR_CHARS = 1_000;

/** A validated tool call that is ready to run. */
export interface ValidatedCall {
  readonly output: OutputSpec;
  readonly prepared: PreparedCall;
  readonly scope: CursorScope;
  read(position: PagePosition): Promise<Answer>;
}

/** What `respond` needs besides the tool call itself. */
export interface AnswerContext
  extends Pick<RunOptions, 'form' | 'maxChars' | 'withViewData' | 'tables' | 'withReportData' | 'missing'> {
  /** Counts requests and redactions while the call runs. */
  readonly stats: CallStats;
  /** Removes everything that must not appear in the answer. */
  readonly scrub: Scrubber;
  now(): number;
}

/**
 * Runs a tool. Never throws.
 *
 * @param sessionOrSessions the sessions that the tool can query: at most one cluster, and any servers of other products
 */
export async function runTool(
  tool: Tool,
  rawArguments: unknown,
  sessionOrSessions: Session | readonly Session[],
  options: RunOptions,
): Promise<ToolOutcome> {
  const sessions = [sessionOrSessions].flat();
  const context = createCallContext(sessions, options);
  const productCalls = context.callsOn(tool.product);
  const scrub = combineScrubbers(sessions.map(({ scrubber }) => scrubber));
  // Failed reads are normally reported as missing data, but if every read of the tool's own product failed, the call fails.
  const totalFailure = () => {
    const failures = productCalls.map((call) => call.failure());
    return failures.includes(undefined) ? undefined : failures[0];
  };
  const outcome = await respond({ ...options, stats: context.stats, scrub, now: context.now }, () => {
    const scope = { tool: tool.name, identity: productCalls.map(({ session }) => session.key).join(' ') };
    const prepared = tool.prepare(withCursorArgs(rawArguments, scope));
    return {
      output: tool.output,
      prepared,
      scope: { ...scope, args: prepared.args },
      read: async (position) => {
        const answer = await prepared.run(context, position);
        const failure = totalFailure();
        if (failure !== undefined && answer.reportsUnreachable !== true) throw failure;
        return answer;
      },
    };
  });
  // A client can kill the server once it has its answer, and a request in the second slot would then be lost too.
  for (const request of context.inSecondSlot) await Promise.allSettled([request]);
  return { ...outcome, errorKind: outcome.errorKind ?? totalFailure()?.kind };
}

/** Handles a tool call: validates, reads, renders and scrubs. Never throws; failures are returned as error results. */
export async function respond(around: AnswerContext, ask: () => ValidatedCall): Promise<ToolOutcome> {
  const { stats, form, maxChars, scrub } = around;
  try {
    const { output, prepared, scope, read } = ask();
    const { after, before, beside, asked } =
      prepared.cursor === undefined
        ? { after: undefined, before: 0, beside: undefined, asked: Math.floor(around.now() / 1000) }
        : decodeCursor(prepared.cursor, scope);
    const answer = await read({ after, asked });
    const declared = withEarlierNames(scope.tool, answer.output ?? output);
    const keptFields = answer.keepsFields === true ? prepared.fields : undefined;
    const options = {
      now: around.now(),
      ...pagingOptions(prepared),
      after,
      before,
      cursorFor: (last: SortKey, reached: number, reachedBeside?: number) =>
        encodeCursor({ ...scope, after: last, before: reached, beside: reachedBeside, asked }, keptFields),
    };
    const render = (redacted: number) => renderAnswer(declared, answer, { form, maxChars, redacted, beside, ...options });
    const first = render(0);
    const scrubbed = scrub.text(first.text);
    // If scrubbing the rendered text finds more secrets, render again so that the redaction count includes them.
    const rendered = scrubbed.redacted === 0 ? first : render(scrubbed.redacted);
    return {
      text: rendered === first ? scrubbed.text : scrub.text(rendered.text).text,
      structured: rendered.structured === undefined ? undefined : asRecord(scrub.value(rendered.structured).value),
      viewData:
        around.withViewData === true
          ? withRedactionCount(
              asRecord(scrub.value({ ...renderViewData(declared, answer, options), asked: argumentsOf(prepared) }).value),
            )
          : undefined,
      // The cast is safe: scrubbing replaces only strings, with strings.
      tables: around.tables === true ? (scrub.value(renderTables(declared, answer, options)).value as Tables) : undefined,
      reportData: around.withReportData === true ? scrub.value(answer.reportData?.()).value : undefined,
      isError: false,
      stats,
      errorKind: undefined,
    };
  } catch (thrown) {
    const error = toApiError(thrown);
    const text = scrub.text(renderError(error, { maxChars: MAX_ERROR_CHARS, missing: around.missing })).text;
    return { text, structured: undefined, isError: true, stats, errorKind: error.kind };
  }
}

function withRedactionCount(viewData: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> {
  return { ...viewData, redacted: redactionsIn(JSON.stringify(viewData)) };
}

/** The arguments as they were understood, so that a view can name its filters. */
function argumentsOf({ args, cursor, fields = [] }: PreparedCall): Readonly<Record<string, unknown>> {
  return { ...args, ...(cursor === undefined ? {} : { cursor }), ...(fields.length === 0 ? {} : { fields }) };
}

function pagingOptions({ limit, fields }: PreparedCall): { limit?: number; fields?: readonly string[] } {
  return { ...(limit === undefined ? {} : { limit }), ...(fields === undefined ? {} : { fields }) };
}

function asRecord(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null ? { ...value } : {};
}
