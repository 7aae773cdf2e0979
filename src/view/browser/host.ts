/** Communicates with the chat client that hosts the card, using JSON-RPC over `postMessage` (MCP Apps, revision 2026-01-26). */
import { items, NOT_DELIVERED, type Question, type Row, record, text } from '../answers.ts';
import type { Result } from '../card.ts';
import { FROM_CARD } from '../tools.ts';

const REVISION = '2026-01-26';
/** CSS variables that the view inherits from the chat client. */
const THEME_VARIABLES = ['--color-background-primary', '--color-text-primary', '--color-text-secondary', '--font-sans'];
/** The host's requests that need only an empty response. */
const ACKNOWLEDGED: readonly unknown[] = ['ping', 'ui/resource-teardown'];

export interface Host {
  /** Whether the host passes tool calls on to the server. */
  canCall(): boolean;
  /** The call that opened the card, if the host has sent enough to repeat it. */
  opening(): Question | undefined;
  call(question: Question): Promise<Result>;
}

function send(message: object): void {
  // The chat client's origin is unknown, so allow any origin. These messages include tool arguments, but never responses from the
  // cluster.
  parent.postMessage({ jsonrpc: '2.0', ...message }, '*');
}

function parseToolResult({ _meta, isError, content, structuredContent }: Row): Result {
  const answerText = text(record(items(content)[0]), 'text');
  if (isError === true || answerText === undefined) return { error: answerText ?? 'The tool gave no answer.' };
  const { card, whole: viewData } = record(_meta);
  if (viewData !== undefined) return { card: String(card), answer: record(viewData) };
  const summary = text(record(structuredContent), 'summary');
  return { lines: summary === undefined ? answerText.split('\n') : [summary, answerText] };
}

function applyTheme({ theme, styles }: Row): void {
  const { style } = document.documentElement;
  if (theme === 'light' || theme === 'dark') style.colorScheme = theme;
  for (const name of THEME_VARIABLES) {
    const value = text(record(record(styles)['variables']), name);
    if (value !== undefined) style.setProperty(name, value);
  }
}

function reportSize(): void {
  const { offsetWidth: width, offsetHeight: height } = document.body;
  send({ method: 'ui/notifications/size-changed', params: { width, height } });
}

/**
 * @param openingTool the tool that the card's page was served for
 * @param onResult receives the outcome of the call that opened the card
 */
export function connectHost(openingTool: string, onResult: (result: Result) => void): Host {
  const pendingRequests = new Map<unknown, (response: Row) => void>();
  let lastId = 0;
  let openingArgs: Row | undefined;
  let canCall = false;
  /** True once the host has proved to drop a request's `_meta`. */
  let dropsMeta = false;

  function request(method: string, params: object): Promise<Row> {
    lastId += 1;
    send({ id: lastId, method, params });
    return new Promise((resolve) => pendingRequests.set(lastId, resolve));
  }

  /** Calls a tool with the flag `FROM_CARD`, which makes the server attach the data to draw. */
  async function sendToolCall({ tool: name, args: toolArgs }: Question, putsFlagInArguments: boolean): Promise<Result> {
    const fromCardFlag = { [FROM_CARD]: true };
    const { result, error } = await request('tools/call', {
      name,
      arguments: { ...toolArgs, ...(putsFlagInArguments && fromCardFlag) },
      _meta: fromCardFlag,
    });
    if (error === undefined) return parseToolResult(record(result));
    return { error: `The chat refused the card's call: ${record(error)['message']}`, kind: NOT_DELIVERED };
  }

  addEventListener('message', ({ source, data }) => {
    if (source !== parent) return;
    const { id, method, params } = record(data);
    // A message without a method is the response to one of our requests.
    if (method === undefined) {
      pendingRequests.get(id)?.(data);
      pendingRequests.delete(id);
    } else if (method === 'ui/notifications/tool-input') openingArgs = record(record(params)['arguments']);
    else if (method === 'ui/notifications/tool-result') onResult(parseToolResult(record(params)));
    else if (method === 'ui/notifications/tool-cancelled') onResult({ cancelled: true });
    else if (method === 'ui/notifications/host-context-changed') applyTheme(record(params));
    else if (id !== undefined)
      send(ACKNOWLEDGED.includes(method) ? { id, result: {} } : { id, error: { code: -32601, message: 'Method not found' } });
  });

  void request('ui/initialize', {
    protocolVersion: REVISION,
    appInfo: { name: 'mcp-proxmox', version: '1' },
    appCapabilities: { availableDisplayModes: ['inline', 'fullscreen'] },
  }).then(({ result }) => {
    const { hostContext, hostCapabilities } = record(result);
    applyTheme(record(hostContext));
    canCall = record(hostCapabilities)['serverTools'] !== undefined;
    send({ method: 'ui/notifications/initialized', params: {} });
    new ResizeObserver(reportSize).observe(document.body);
  });

  return {
    canCall: () => canCall,
    opening: () => (openingArgs === undefined ? undefined : { tool: openingTool, args: openingArgs }),
    async call(question) {
      const isFlagInArguments = dropsMeta;
      const firstResult = await sendToolCall(question, isFlagInArguments);
      if (isFlagInArguments || !('lines' in firstResult)) return firstResult;
      // Only text (`lines`) came back, so the host may have dropped the flag in `_meta`. Retry with it among the arguments,
      // and if that brings data, do so from now on.
      const retryResult = await sendToolCall(question, true);
      dropsMeta ||= 'answer' in retryResult;
      return 'answer' in retryResult ? retryResult : firstResult;
    },
  };
}
