import { counted } from '../answer/units.ts';
import type { Settings } from '../config/settings.ts';
import { type HttpFlags, httpOptions } from '../server/http/options.ts';
import { serveHttp } from '../server/http.ts';
import { EXIT, type ExitCode } from './exit-codes.ts';

/**
 * Serves over HTTP until SIGTERM or SIGINT, then lets in-flight calls finish. A second signal exits immediately.
 *
 * @throws ConfigErrors if a flag, or a file it refers to, is invalid
 */
export async function runHttp(settings: Settings, flags: HttpFlags, printLine: (line: string) => void): Promise<ExitCode> {
  const options = httpOptions(flags);
  for (const warning of options.warnings) printLine(`warning: ${warning}`);
  const server = await serveHttp({ settings, options, printLine });
  const authDescriptions = {
    none: 'no authentication (--no-auth)',
    bearer: 'bearer tokens',
    proxy: 'callers identified by a proxy',
  };
  printLine(
    `serving MCP at ${server.url}, ${counted(settings.clusters.size, 'cluster')}; ${authDescriptions[options.auth.kind]}`,
  );
  if (server.metricsUrl !== undefined) printLine(`metrics at ${server.metricsUrl}`);
  const signal = await waitForStopSignal();
  printLine(`${signal}: stopping`);
  await server.close();
  return EXIT.ok;
}

function waitForStopSignal(): Promise<NodeJS.Signals> {
  return new Promise((resolve) => {
    const signals = ['SIGTERM', 'SIGINT'] as const;
    const stop = (name: NodeJS.Signals): void => {
      // Remove the listeners, so that a second SIGTERM or SIGINT kills the process immediately.
      for (const signal of signals) process.off(signal, stop);
      resolve(name);
    };
    for (const signal of signals) process.on(signal, stop);
  });
}
