/** Several home labs as the clusters of one server, on one simulated clock. */
import { createSimulatedClock } from 'fake-proxmox/simulated-clock.ts';
import { TransportError } from '../../src/api/transport-error.ts';
import { dispatch } from '../../src/server/dispatch.ts';
import { createRuntime } from '../../src/server/runtime.ts';
import { HomeLab, NOW } from './home-lab.ts';
import { settingsForAll } from './http.ts';
import { toolNamed } from './tool-named.ts';

/** The labs by their clusters' names, in the order of the configuration. One that is `off` refuses connections. */
export type Labs = Readonly<Record<string, HomeLab | 'off'>>;

/** A healthy lab with these guests. */
export function labWith(...vmids: readonly number[]): HomeLab {
  const lab = new HomeLab();
  for (const vmid of vmids) lab.addGuest(vmid);
  return lab;
}

/** Makes a new server's first call. */
export async function askLabs(labs: Labs, tool: string, args = {}, options = {}) {
  const clock = createSimulatedClock(1000 * NOW);
  const started = Object.entries(labs).map(([name, lab]) => {
    const { runtime, get } = (lab === 'off' ? new HomeLab() : lab).start(clock);
    const settings = { ...runtime.settings.clusters.get('lab'), name, urls: [`https://${name}.invalid:8006`] };
    return { settings, get: lab === 'off' ? refuse : get };
  });
  const get = (url: string, ...rest) => started.find(({ settings }) => url.startsWith(settings.urls[0])).get(url, ...rest);
  const runtime = createRuntime(settingsForAll(started.map(({ settings }) => settings)), clock, () => ({
    get,
    close: async () => undefined,
  }));
  const allOptions = { form: 'text', maxChars: 10_000, configured: started.length, ...options };
  const outcome = await clock.run(dispatch(toolNamed(tool), args, runtime, allOptions));
  await clock.run(runtime.close());
  const lines = outcome.text.split('\n');
  return { ...outcome, firstLine: lines[0], nextLines: lines.filter((line) => line.startsWith('Next: ')) };
}

function refuse(): Promise<never> {
  return Promise.reject(new TransportError('connect', 'connection refused'));
}
