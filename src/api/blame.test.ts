import { expect, test } from 'vitest';
import { blame, type Outcome } from './blame.ts';
import { type Phase, TransportError } from './transport-error.ts';

const failed = (phase: Phase, states: Omit<Outcome, 'received'> = {}): Outcome => ({
  received: new TransportError(phase, ''),
  ...states,
});
const answered = (status: number, reason = '', states: Omit<Outcome, 'received'> = {}): Outcome => ({
  received: { status, reason, body: '' },
  ...states,
});

/** Each row lists a request's outcome and the expected cause, first for a direct request and then for a relayed one. */
test.each<[string, Outcome, own: string, relayed: string]>([
  ['no connection', failed('connect'), 'entry', 'entry'],
  ['a certificate that is not trusted', failed('tls'), 'entry', 'entry'],
  ['a dropped connection', failed('lost'), 'entry', 'entry'],
  ['a timeout when the entry node is unresponsive', failed('timeout', { entry: 'silent' }), 'entry', 'entry'],
  ['a timeout when the target node is unresponsive', failed('timeout', { node: 'silent' }), 'part', 'node'],
  [
    'a timeout when both nodes respond to other requests',
    failed('timeout', { entry: 'accepts', node: 'accepts' }),
    'part',
    'part',
  ],
  ['401 from an entry node that always refuses the token', answered(401, '', { entry: 'refuses the token' }), 'entry', 'entry'],
  ['401, although the entry node accepts the token', answered(401, '', { entry: 'accepts' }), 'entry', 'node'],
  ['595: the node cannot be reached', answered(595, 'Connection refused'), 'entry', 'node'],
  ['596: the node is not responding', answered(596, 'Connection timed out'), 'part', 'node'],
  ['596, but the node answers other requests', answered(596, 'Broken pipe', { node: 'accepts' }), 'part', 'part'],
  ['500 when the cluster file system is down', answered(500, 'ipcc_send_rec[1] failed: Connection refused'), 'entry', 'node'],
  ['another error', answered(500, 'got no such thing'), 'nobody', 'nobody'],
  ['a missing privilege', answered(403), 'nobody', 'nobody'],
  ['a successful response', answered(200), 'nobody', 'nobody'],
])('blame for %s', (_what, outcome, own, relayed) => {
  expect({ own: blame(false, outcome), relayed: blame(true, outcome) }).toEqual({ own, relayed });
});
