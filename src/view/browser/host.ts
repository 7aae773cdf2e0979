/** Communicates with the chat client that hosts the view, using JSON-RPC over `postMessage` (MCP Apps, revision 2026-01-26). */
import type { Question, Reply } from '../answers.ts';
import { replyOf } from './source.ts';

const REVISION = '2026-01-26';
/** CSS variables that the view inherits from the chat client. */
const STYLED = ['--color-background-primary', '--color-text-primary', '--color-text-secondary', '--font-sans'];

export interface HostEvents {
  /** Receives the tool call that opened the view, and its result. */
  called(question: Question, reply: Reply): void;
}

export interface Host {
  ask(question: Question): Promise<Reply>;
}

function send(message: object): void {
  // The chat client's origin is unknown, so allow any origin. These messages include tool arguments, but never responses from the
  // cluster.
  parent.postMessage({ jsonrpc: '2.0', ...message }, '*');
}

export function connectHost({ called }: HostEvents): Host {
  const waiting = new Map<number, (message: { readonly result?: unknown; readonly error?: unknown }) => void>();
  let last = 0;
  let tool = '';
  let args: Question['args'] = {};

  function request(method: string, params: object): Promise<{ readonly result?: unknown; readonly error?: unknown }> {
    last += 1;
    send({ id: last, method, params });
    return new Promise((resolve) => waiting.set(last, resolve));
  }

  function applyTheme(context: unknown): void {
    const { theme, styles, toolInfo } = Object(context);
    const { style } = document.documentElement;
    if (theme === 'light' || theme === 'dark') style.colorScheme = theme;
    for (const name of STYLED) {
      const value: unknown = Object(Object(styles).variables)[name];
      if (typeof value === 'string') style.setProperty(name, value);
    }
    tool = String(Object(Object(toolInfo).tool).name ?? tool);
  }

  addEventListener('message', ({ source, data }) => {
    if (source !== parent) return;
    const { id, method, params } = Object(data);
    if (method === undefined) {
      waiting.get(id)?.(data);
      waiting.delete(id);
    } else if (method === 'ui/notifications/tool-input') args = { ...Object(params).arguments };
    else if (method === 'ui/notifications/tool-result') called({ tool, args }, replyOf(params));
    else if (method === 'ui/notifications/tool-cancelled') called({ tool, args }, { error: 'The call was cancelled.' });
    else if (method === 'ui/notifications/host-context-changed') applyTheme(params);
    else if (id !== undefined) send({ id, result: {} });
  });

  void request('ui/initialize', {
    protocolVersion: REVISION,
    appInfo: { name: 'mcp-proxmox', version: '1' },
    appCapabilities: { availableDisplayModes: ['inline', 'fullscreen'] },
  }).then(({ result }) => {
    applyTheme(Object(result).hostContext);
    send({ method: 'ui/notifications/initialized', params: {} });
    new ResizeObserver(() => {
      const { offsetWidth: width, offsetHeight: height } = document.body;
      send({ method: 'ui/notifications/size-changed', params: { width, height } });
    }).observe(document.body);
  });

  return {
    ask: async ({ tool: name, args: given }) => {
      const { result, error } = await request('tools/call', { name, arguments: given });
      return error === undefined ? replyOf(result) : { error: String(Object(error).message ?? 'The chat refused the call.') };
    },
  };
}
