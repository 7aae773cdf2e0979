/**
 * Loaded before the program, with `--import`. Prints the most requests that were open at a time when it exits. A request is open
 * until its response begins, or it fails.
 */
import { subscribe } from 'node:diagnostics_channel';

/** The checks whether a slow node is alive aren't counted. They bypass the queue, and come only when this machine is overloaded. */
const HEARTBEAT = /(subscription|json.version)$/;

const open = new Set();
let most = 0;
subscribe('http.client.request.start', ({ request }) => {
  if (!HEARTBEAT.test(request.path)) most = Math.max(most, open.add(request).size);
});
for (const end of ['response.finish', 'request.error']) subscribe(`http.client.${end}`, ({ request }) => open.delete(request));
process.on('exit', () => console.error('at a time', most));
