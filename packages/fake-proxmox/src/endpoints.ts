/** Compiles the API schema into permission and parameter checks for the engine. */
import type { EndpointFacts, ReleaseFacts } from './facts.ts';
import { compilePermission, type PermissionTest } from './permission-check.ts';
import { createRouter, type Route } from './route.ts';
import { compileParameters, type ParameterTest } from './validate.ts';

export interface Endpoint {
  readonly permission: PermissionTest;
  readonly parameters: ParameterTest;
  /** The path parameter that names the node to forward to. */
  readonly proxyto: string | undefined;
  /** True if pvedaemon, which runs as root, handles the endpoint. */
  readonly protected: boolean;
  /** True if the endpoint needs no authentication. */
  readonly open: boolean;
}

export interface EndpointTable {
  match(segments: readonly string[]): Route | undefined;
  get(template: string): Endpoint | undefined;
}

/** Compiles all endpoints for one HTTP method. Throws if the schema contains anything unrecognised. */
export function compileEndpoints(facts: ReleaseFacts): EndpointTable {
  const endpoints = new Map(Object.entries(facts).map(([template, entry]) => [template, compileEndpoint(entry)]));
  const match = createRouter(endpoints.keys());
  return { match, get: (template) => endpoints.get(template) };
}

function compileEndpoint(facts: EndpointFacts): Endpoint {
  return {
    permission: compilePermission(facts.permissions),
    parameters: compileParameters(facts.params),
    proxyto: facts.proxyto,
    protected: facts.protected === 1,
    open: facts.permissions?.user === 'world',
  };
}
