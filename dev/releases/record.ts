/** Records a release's surface, and files as its users save them: npm run record-release -- NAME [BUILT CHECKOUT] */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { csvColumns } from './csv-columns.ts';
import { demoFlags, output, program, RELEASED_COLUMNS, RELEASED_SURFACE, sortSurface, surfaceOf } from './surface.ts';

const [name, checkout = '.'] = process.argv.slice(2);
if (name === undefined) throw new Error('usage: npm run record-release -- NAME [BUILT CHECKOUT]');
const root = resolve(checkout);
const folder = join('test/contract/releases/saved', name);
const save = (file: string, text: string): void => writeFileSync(join(folder, file), text);
const json = (value: unknown): string => `${JSON.stringify(value, undefined, 1)}\n`;

const surface = await surfaceOf(root, true);
const thresholds = readFileSync(join(root, 'src/config/health-thresholds.ts'), 'utf8').matchAll(
  /'([a-z-]+)': \{\s*default: (\d+)/g,
);
const [tokenId, tokenSecret] = ['mcp@pve!assistant', '00000000-0000-4000-8000-000000000000'];
const urls = ['https://pve1.example.com:8006', 'https://pve2.example.com:8006'];
const hasNotes = surface.variables.includes('PROXMOX_NOTES');
const caller = /^\s*(\{.*\})\s*$/ms.exec(
  output(root, 'http-token', 'monitoring', '--toolsets', 'nodes', '--expires', '2999-01-31'),
);

mkdirSync(folder, { recursive: true });
// Another checkout is an older release, of which only the saved files still matter.
if (checkout === '.') {
  writeFileSync(RELEASED_SURFACE, json(sortSurface(surface)));
  writeFileSync(RELEASED_COLUMNS, json(csvColumns()));
}
const settings = `PROXMOX_URL=${urls.join()}\nPROXMOX_TOKEN_ID=${tokenId}\nPROXMOX_TOKEN_SECRET=${tokenSecret}\nPROXMOX_TIMEOUT=30\n`;
save('settings', hasNotes ? `${settings}PROXMOX_NOTES=true\n` : settings);
save(
  'config.json',
  json({
    clusters: { main: { urls, tokenId, tokenSecret, fingerprints: ['ab'.repeat(32)], timeoutSeconds: 30, toolsets: ['guests'] } },
    toolsets: ['all'],
    output: 'structured',
    maxAnswerChars: 2_000,
    notes: hasNotes || undefined,
    health: {
      ignore: surface.checks.map((id) => ({ id, reason: 'known' })),
      thresholds: Object.fromEntries([...thresholds].map(([, key, value]) => [key, Number(value)])),
    },
  }),
);
save('callers.json', json({ callers: [JSON.parse(caller?.[1] ?? '')] }));
if (surface.flags.includes('report --previous')) save('report.html', reportPage());
if (surface.flags.includes('accept --all-warnings')) save('accepted.json', acceptedFile());

/** With a link on the PATH, the page's commands say `mcp-proxmox`, instead of the checkout's path. */
function reportPage(): string {
  const bin = mkdtempSync(join(tmpdir(), 'record-'));
  symlinkSync(program(root), join(bin, 'mcp-proxmox'));
  const args = [program(root), 'report', ...demoFlags(root), '--fail-on', 'never'];
  return execFileSync(process.execPath, args, { encoding: 'utf8', env: { PATH: bin } });
}

/** What `accept` writes for the demo cluster. */
function acceptedFile(): string {
  const path = join(mkdtempSync(join(tmpdir(), 'record-')), 'accepted.json');
  for (const words of [['--all-warnings'], ['B13', '101', '--until', '2999-01-31']]) {
    const args = [program(root), 'accept', ...words, '--reason', 'known', '--yes', ...demoFlags(root)];
    execFileSync(process.execPath, args, { env: { PROXMOX_ACCEPTED_FILE: path } });
  }
  return readFileSync(path, 'utf8');
}
