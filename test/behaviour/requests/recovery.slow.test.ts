/** The first call after an outage. silence.test.ts covers single requests. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { TransportError } from '../../../src/api/transport-error.ts';
import { healthyLab } from '../../contract/agreement/planted-faults.ts';
import { HOUR } from '../../support/home-lab.ts';
import { ask, serverWithNas } from '../../support/server-with-nas.ts';

/** A cluster whose requests get no response while `outage.of` matches their path. Others take a moment. */
function serveLab(lab = healthyLab()) {
  lab.nodes.push('pve2');
  lab.addGuest(102, { row: { node: 'pve2' } });
  const outage = { of: /$^/, slow: /$^/ };
  lab.isLost = ({ path }) => outage.of.test(path);
  lab.takes = ({ path }) => (outage.slow.test(path) ? 2_000 : 40);
  const server = lab.serve();
  onTestFinished(server.close);
  return { lab, server, outage };
}

/** The node that gets a request reads histories and guests' firewall rules itself, without asking pve2. */
const RELAYED_TO_PVE2 = /\/nodes\/pve2\/(?!.*(?:rrddata|firewall\/rules))/;

describe.each([
  ['the cluster', /./, 'check_health', {}],
  ['the cluster', /./, 'list_guests', {}],
  ['a node', RELAYED_TO_PVE2, 'get_node_status', { node: 'pve2' }],
  ['a node', RELAYED_TO_PVE2, 'get_guest', { vmid: 102 }],
  // A storage's listing is the limiter's business, because it can hang for ever.
  ['a storage', /\/storage\/local\//, 'get_metrics', { node: 'pve1', storage: 'local' }],
  ["a guest's files", /\/102\/(?:config|pending|snapshot)/, 'get_guest', { vmid: 102 }],
])('if %s was silent (%s), %s', (_, silent, tool, args) => {
  async function failOnce(pauseS: number) {
    const context = serveLab();
    const { server, outage } = context;
    await server.ask('get_cluster_overview');
    await server.pass(HOUR);
    outage.of = silent;
    expect((await server.ask(tool, args)).text).toMatch(/timeout|unreachable/);
    await server.pass(pauseS);
    return context;
  }

  test.each([20, 12 * HOUR])('answers as a new server would, %i s later and after its recovery', async (pauseS) => {
    const { server, outage } = await failOnce(pauseS);
    outage.of = /$^/;
    const { isError, viewData } = await server.ask(tool, args);
    expect([isError, viewData.problems]).toEqual([false, []]);
  });

  test('fails fast while it still is, and sends it one probe', async () => {
    const { server } = await failOnce(12 * HOUR);
    const { text, sent, ms } = await server.ask(tool, args);
    expect(text).toMatch(/timeout|unreachable/);
    expect(sent.filter(({ path }) => silent.test(path))).toHaveLength(1);
    expect(ms).toBeLessThan(2_500);
  });
});

test("a node that is back isn't blamed because the first request to it is a slow one", async () => {
  const { server, outage } = serveLab();
  outage.of = RELAYED_TO_PVE2;
  await server.ask('get_node_status', { node: 'pve2' });
  await server.pass(60);
  Object.assign(outage, { of: /$^/, slow: /\/apt\// });
  expect((await server.ask('list_updates', { node: 'pve2' })).viewData.problems).toEqual([]);
});

describe('a cluster with two URLs that were both silent', () => {
  async function failOnce() {
    const context = serveLab(Object.assign(healthyLab(), { urls: ['https://127.0.0.1:8006', 'https://127.0.0.1:8016'] }));
    context.outage.of = /./;
    await context.server.ask('list_guests');
    await context.server.pass(12 * HOUR);
    return context;
  }

  test.each([':8006', ':8016'])('answers its first call although %s is still off', async (port) => {
    const { lab, server } = await failOnce();
    lab.isLost = (_, url) => url.includes(port);
    expect((await server.ask('list_guests')).isError).toBe(false);
  });

  test('fails fast while both still are, and sends each one probe', async () => {
    const { server } = await failOnce();
    const { errorKind, sent, ms } = await server.ask('list_guests');
    expect([errorKind, sent.length, ms]).toEqual(['timeout', 2, 1_000]);
  });
});

test('a probe that has timed out leaves its target marked', async () => {
  const { server, outage } = serveLab();
  outage.of = /./;
  for (let calls = 0; calls < 3; calls += 1) {
    await server.ask('list_guests');
    await server.pass(60);
  }
  expect((await server.ask('list_guests')).ms).toBe(1_000);
});

test('marks on the cluster, a node and a guest are all cleared by one call', async () => {
  const { server, outage } = serveLab();
  for (const silent of [/\/102\/(?:config|pending)/, RELAYED_TO_PVE2, /./]) {
    outage.of = silent;
    await server.ask('get_guest', { vmid: 102 });
    await server.pass(60);
  }
  outage.of = /$^/;
  expect((await server.ask('get_guest', { vmid: 102 })).viewData.problems).toEqual([]);
});

test('a token that has expired during the outage is reported as such, a call later', async () => {
  const { lab, server, outage } = serveLab();
  outage.of = /./;
  await server.ask('list_guests');
  await server.pass(HOUR);
  outage.of = /$^/;
  lab.takes = () => 3_000;
  lab.fails = () => ({ status: 401, reason: 'token expired' });
  await server.ask('list_guests');
  await server.pass(5);
  expect((await server.ask('list_guests')).errorKind).toBe('unauthenticated');
});

test.each([20, 12 * HOUR])('a backup server that is back after %i s gives its first caller the whole answer', async (pauseS) => {
  const { clock, hooks, newSession } = serverWithNas();
  const session = newSession();
  hooks.before = async () => {
    await clock.sleep(10_000);
    throw new TransportError('timeout', 'no answer within 10 s');
  };
  expect((await ask(session)).problems).toMatchObject([{ kind: 'timeout' }]);
  await clock.sleep(1000 * pauseS);
  hooks.before = () => clock.sleep(40);
  const { summary, problems, datastores } = await ask(session);
  const fresh = await ask(newSession());
  expect([summary, problems, datastores.length]).toEqual([fresh.summary, [], 4]);
});
