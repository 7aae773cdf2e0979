/** Turns the result of a request into what its caller gets: the response, or an error that names what failed. */

import { phrase } from '../util/words/phrase.ts';
import { isGivenUp } from './blame.ts';
import { type Dependency, relayTargetOf, SILENCE_MS } from './breaker.ts';
import type { Result } from './entry-nodes.ts';
import { ApiError } from './errors.ts';
import type { HostResponse, Product, Route } from './product.ts';
import { settingName } from './settings-advice.ts';
import { TransportError, timeoutError } from './transport-error.ts';

/** Returns the response, or an error if there is none or its status would mislead. */
export function interpretResult(product: Product, route: Route, result: Result, waitedMs: number): HostResponse | ApiError {
  const { blame, response: received } = result;
  // Set if the fault lies with the node to which the entry node relayed the request.
  const failedNode = blame === 'node' ? relayTargetOf(product, route) : undefined;
  if (received instanceof TransportError) return noResponseError(product, failedNode ?? { label: route.part }, received);
  if (received instanceof ApiError || failedNode === undefined) return received;
  const hasProxyTimedOut = isGivenUp(received);
  if (hasProxyTimedOut) return noResponseError(product, failedNode, timeoutError('timeout', waitedMs));
  // A 401 from one node alone means that the node is cut off from its cluster, and not that the token is wrong.
  const outage = received.status === 401 ? product.relay?.cutOffNode(failedNode.name) : undefined;
  return outage === undefined ? received : new ApiError('node-unreachable', `Node ${outage.what}.`, { outage });
}

function noResponseError(product: Product, { label, outage }: Dependency, cause: TransportError): ApiError {
  const retryHint = `It won't be tried again for ${SILENCE_MS / 1000} s. ${settingName(product.help, 'TIMEOUT')} sets the timeout for each request.`;
  return new ApiError('timeout', phrase`${label}: ${cause.words}.`, { hint: outage?.next ?? retryHint, outage, cause });
}
