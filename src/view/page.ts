import { createHash } from 'node:crypto';
import { script, style } from 'embedded-view';
import { ENVIRONMENT_CLUSTER } from '../config/settings.ts';
import { type Child, escapeHtml, h, toHtml } from './tree.ts';

/** SVG patterns: hatching, and a grid of squares for drawing large numbers of guests. */
const PATTERNS = h(
  'svg.defs',
  { width: 0, height: 0, 'aria-hidden': 'true' },
  h(
    'pattern',
    { id: 'h', width: 4, height: 4, patternUnits: 'userSpaceOnUse', patternTransform: 'rotate(45)' },
    h('path', { d: 'M.5 0v4' }),
  ),
  h('pattern', { id: 'p', width: 5, height: 5, patternUnits: 'userSpaceOnUse' }, h('path', { d: 'M0 0h4v4H0z' })),
);

function hash(text: string): string {
  return `'sha256-${createHash('sha256').update(text).digest('base64')}'`;
}

export interface PageParts {
  readonly title: string;
  readonly cluster: string;
  readonly head?: Child;
  readonly body: readonly Child[];
  /** Where the page's script may send requests. If omitted, the page has no script. */
  readonly connect?: 'self' | 'none' | undefined;
}

/** Builds a self-contained page that can run only its own script, if it has one. */
export function page({ title, cluster, head, body, connect }: PageParts): string {
  const policy = [
    "default-src 'none'",
    `style-src ${hash(style)}`,
    "base-uri 'none'",
    "form-action 'none'",
    ...(connect === undefined ? [] : [`script-src ${hash(script)}`, `connect-src '${connect}'`]),
  ].join('; ');
  return [
    '<!doctype html>',
    '<html lang="en"><head><meta charset="utf-8">',
    `<meta http-equiv="Content-Security-Policy" content="${escapeHtml(policy)}">`,
    '<meta name="viewport" content="width=device-width">',
    `<title>${escapeHtml(title)}</title><style>${style}</style>${toHtml(head)}</head>`,
    `<body data-cluster="${escapeHtml(cluster)}">${toHtml([PATTERNS, ...body])}`,
    connect === undefined ? '' : `<script>${script}</script>`,
    '</body></html>\n',
  ].join('');
}

/** Builds the page that is embedded in a chat. It gets its answers from the chat client. */
export function cardPage(): string {
  return page({ title: 'Proxmox VE', cluster: '', connect: 'none', body: [h('main.card', { tabindex: -1 })] });
}

/** Builds the browser page, which gets its answers from the server that hosts it. */
export function livePage(configured: string): string {
  // A cluster configured through environment variables has only a placeholder name.
  const cluster = configured === ENVIRONMENT_CLUSTER ? '' : configured;
  const links = [
    ['', 'Overview'],
    ['guests', 'Guests'],
    ['backups', 'Backups'],
    ['metrics', 'Metrics'],
  ] as const;
  const find = h('input', { type: 'search', name: 'q', 'aria-label': 'Find', placeholder: 'Find a guest, address, volume' });
  return page({
    title: 'Proxmox VE',
    cluster,
    connect: 'self',
    body: [
      h(
        'nav',
        h('b', cluster || 'Proxmox VE'),
        links.map(([route, name]) => h('a', { href: `#${route}` }, name)),
        h('form', find),
      ),
      h('main', { tabindex: -1 }),
    ],
  });
}
