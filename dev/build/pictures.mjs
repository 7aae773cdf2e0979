// Takes the README's screenshots of the demo cluster: npm run pictures. Needs Chromium; set CHROMIUM if it isn't found.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, statSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { launch, newPage } from '../test/offline-browser.mjs';

const root = new URL('../..', import.meta.url);
const PICTURES = [
  { name: 'overview', route: '', colorScheme: 'light', height: 730 },
  { name: 'what-happened', route: 'incidents', colorScheme: 'light', height: 793, click: '.reboot summary' },
  { name: 'backups', route: 'backups', colorScheme: 'dark', height: 669 },
];

const program = fileURLToPath(new URL('dist/mcp-proxmox.mjs', root));
const browser = await launch();
const view = spawn(process.execPath, [program, 'view', '--demo', '--no-open'], { stdio: ['ignore', 'pipe', 'inherit'] });
try {
  const [address] = await once(view.stdout, 'data');
  mkdirSync(new URL('docs/images', root), { recursive: true });
  for (const { name, route, colorScheme, height, click } of PICTURES) {
    const page = await newPage(browser, { viewport: { width: 1280, height }, colorScheme });
    await page.goto(`${String(address).trim()}#${route}`);
    // System fonts differ from machine to machine, so the screenshots use Inter if it is installed.
    await page.evaluate(() => document.documentElement.style.setProperty('--font-sans', 'Inter, system-ui, sans-serif'));
    await page.waitForSelector('h1');
    await page.waitForSelector('.loading', { state: 'detached' });
    // The backup map gets its colours from a later answer.
    await page.waitForLoadState('networkidle');
    if (click !== undefined) await page.click(click);
    const path = fileURLToPath(new URL(`docs/images/${name}.png`, root));
    await page.screenshot({ path });
    process.stdout.write(`docs/images/${name}.png ${Math.round(statSync(path).size / 1024)} KB\n`);
  }
} finally {
  await browser.close();
  view.kill('SIGINT');
}
