import { spawn } from 'node:child_process';
import { isSet } from '../config/variables.ts';
import { findOnPath } from './installation.ts';

const OPENERS: Partial<Record<NodeJS.Platform, readonly [string, ...string[]]>> = {
  darwin: ['open'],
  win32: ['rundll32.exe', 'url.dll,FileProtocolHandler'],
};
const [OPENER, ...OPENER_ARGS] = OPENERS[process.platform] ?? ['xdg-open'];

/** Whether a browser would open in front of the user. A server often has xdg-open, but no desktop. */
export function hasBrowser(): boolean {
  const { PATH = '', SSH_CONNECTION, DISPLAY, WAYLAND_DISPLAY, BROWSER } = process.env;
  // Remote editors set BROWSER, which xdg-open then uses.
  const hasDesktop = OPENER === 'xdg-open' ? [DISPLAY, WAYLAND_DISPLAY, BROWSER].some(isSet) : !isSet(SSH_CONNECTION);
  return hasDesktop && findOnPath(OPENER, PATH).length > 0;
}

/** Opens a browser if one is available, so the caller must print the URL too. */
export function openBrowser(url: string): void {
  const opener = spawn(OPENER, [...OPENER_ARGS, url], { stdio: 'ignore', detached: true });
  opener.once('error', () => undefined);
  opener.unref();
}
