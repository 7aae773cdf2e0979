import { DemoHttpError, type Handler, HandlerReply, type HandlerRequest } from '../types.ts';
import type { DemoNode, DemoWorld } from '../world/types.ts';

/** Builds a handler for an index endpoint, which just lists the names of its subpaths. */
export function directory(key: 'name' | 'subdir' | 'id' | 'type' | 'cmd', names: readonly string[]): Handler {
  return () => names.map((name) => ({ [key]: name }));
}

/** Builds the API's error for a parameter that is missing, malformed or refers to a non-existent object. */
export function badParameter(parameter: string, text: string): DemoHttpError {
  return new DemoHttpError(400, 'Parameter verification failed.', { [parameter]: text });
}

/** The 403 from a permission check inside an endpoint's own code. Some of these errors omit the path and privileges. */
export function forbidden(path?: string, ...privileges: string[]): DemoHttpError {
  const what = path === undefined ? '' : ` (${path}, ${privileges.join('|')})`;
  return new DemoHttpError(403, `Permission check failed${what}`);
}

/** Throws 403 unless the caller has one of the privileges at the path. */
export function requirePrivilege(request: HandlerRequest, path: string, ...anyOf: string[]): void {
  if (!request.may(path, ...anyOf)) throw forbidden(path, ...anyOf);
}

/** Returns a required parameter. The engine has already validated it, so the throw only satisfies the type checker. */
export function parameter(request: HandlerRequest, name: string): string {
  const value = request.params[name] ?? request.query[name];
  if (value === undefined) throw badParameter(name, 'property is missing and it is not optional');
  return value;
}

/** Returns the node given in the path; `localhost` means the node handling the request. */
export function nodeOf(world: DemoWorld, request: HandlerRequest): DemoNode {
  const name = parameter(request, 'node');
  const found = world.nodes.find((node) => (name === 'localhost' ? node.local : node.node === name));
  if (found !== undefined) return found;
  throw new DemoHttpError(
    500,
    `hostname lookup '${name}' failed - failed to get address info for: ${name}: Name or service not known`,
  );
}

/** True for a boolean query parameter that is present and not 0. */
export function isSet(request: HandlerRequest, name: string): boolean {
  const value = request.query[name];
  return value !== undefined && value !== '0' && value !== '';
}

/**
 * Returns a page of log lines as `{n, t}`, plus `total`; `start` counts from 0 and `n` from 1. As in the real API, an empty log
 * returns a single placeholder line.
 */
export function logPage(lines: readonly string[], request: HandlerRequest): HandlerReply {
  if (lines.length === 0) return new HandlerReply([{ n: 1, t: 'no content' }], { total: 1 });
  const start = Number(request.query.start ?? 0);
  const limit = Number(request.query.limit ?? 50);
  const rows = lines.slice(start, start + limit).map((line, index) => ({ n: start + index + 1, t: line }));
  return new HandlerReply(rows, { total: lines.length });
}

/** The API's response for a missing log file: an error message that looks like a log line. */
export function missingLog(): HandlerReply {
  return new HandlerReply([{ n: 1, t: 'unable to open file - No such file or directory' }], { total: 1 });
}

/** Formats a time in UTC like C's `ctime`: `Tue Dec  1 21:30:00 2026`. */
export function ctime(epochSeconds: number): string {
  const [weekday, day, month, year, clock] = new Date(epochSeconds * 1000).toUTCString().replace(',', '').split(' ');
  return `${weekday} ${month} ${String(Number(day)).padStart(2, ' ')} ${clock} ${year}`;
}

/** Returns the request time in epoch seconds. */
export function seconds(request: HandlerRequest): number {
  return Math.floor(request.now() / 1000);
}

/** True for PVE 9, which added HA rules, guest agent privileges and SDN fabrics. */
export function isPve9(request: Pick<HandlerRequest, 'release'>): boolean {
  return request.release !== '7.4' && request.release !== '8.4';
}
