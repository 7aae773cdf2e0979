// Loaded into a server process: on SIGUSR2 it collects garbage and prints its memory use to standard error.
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

setFlagsFromString('--expose-gc');
// Compiled code keeps growing for hours, and would hide a leak.
for (const compiler of ['opt', 'sparkplug']) setFlagsFromString(`--no-${compiler}`);
const collect = runInNewContext('gc');

process.on('SIGUSR2', () => {
  collect();
  const { heapUsed, external } = process.memoryUsage();
  // The report also lists idle connections, which don't count as active resources.
  const handles = process.report.getReport().libuv;
  const sockets = handles.filter(({ type }) => type === 'tcp').length;
  const timers = process.getActiveResourcesInfo().filter((name) => name === 'Timeout').length;
  const others = handles.length - sockets + timers;
  process.stderr.write(`HOLDS ${JSON.stringify({ mib: (heapUsed + external) / 2 ** 20, sockets, others })}\n`);
});
