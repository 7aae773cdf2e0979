// Loaded into a server process: on SIGUSR2 it collects garbage and prints its memory use to standard error.
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

setFlagsFromString('--expose-gc');
// Disable the JIT compilers, because compiled code keeps growing for hours and would mask a leak.
for (const compiler of ['opt', 'sparkplug']) setFlagsFromString(`--no-${compiler}`);
const collect = runInNewContext('gc');

process.on('SIGUSR2', () => {
  collect();
  // Dead buffers are freed in the background, and still count until the next collection has waited for that.
  collect();
  const { heapUsed, external } = process.memoryUsage();
  // Uses the diagnostic report, because `getActiveResourcesInfo` omits idle connections.
  const handles = process.report.getReport().libuv;
  const sockets = handles.filter(({ type }) => type === 'tcp').length;
  const timers = process.getActiveResourcesInfo().filter((name) => name === 'Timeout').length;
  const others = handles.length - sockets + timers;
  process.stderr.write(`HOLDS ${JSON.stringify({ mib: (heapUsed + external) / 2 ** 20, sockets, others })}\n`);
});
