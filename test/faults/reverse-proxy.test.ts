import { createServer } from 'node:https';
import { createAuthority } from 'fake-proxmox/tls.ts';
import { afterEach, expect, test } from 'vitest';
import { createConnection } from '../../src/api/connection.ts';
import { toApiError } from '../../src/api/errors.ts';
import { createSession } from '../../src/api/session.ts';
import type { ConnectionSettings } from '../../src/config/settings.ts';
import { createCall } from '../../src/pve/api/call.ts';
import { pve } from '../../src/pve/api/product.ts';
import { Secret } from '../../src/redact/secret.ts';
import { makeCertificates } from '../support/settings.ts';
import { clusterAt, openSmallServer } from '../support/small-server.ts';

const opened: { close(): unknown }[] = [];
afterEach(async () => {
  for (const thing of opened.splice(0).reverse()) await thing.close();
});

async function serving(status: number, body: string, headers: Record<string, string> = {}, reason?: string) {
  const server = await openSmallServer((_request, response) => response.writeHead(status, reason, headers).end(body));
  opened.push(server);
  return server;
}

function read(settings: ConnectionSettings) {
  const connection = createConnection(pve, settings);
  opened.push(connection);
  return createCall(createSession(connection, settings.tokenId, settings.tokenSecret.reveal())).get('/cluster/status', {});
}

const errorOf = (settings: ConnectionSettings) => read(settings).then(() => undefined, toApiError);
const page = (text: string) => `<html>\r\n<head><title>${text}</title></head></html>`;
const FROM_A_PROXY = { kind: 'unreachable', message: expect.stringContaining('not from Proxmox VE') };

test.each([502, 503, 504, 522])("a proxy's %i fails over to the next URL, and is not retried", async (status) => {
  const [proxy, node] = await Promise.all([serving(status, ''), serving(200, '{"data":["b"]}')]);
  expect((await read(clusterAt([proxy.url, node.url]))).data).toEqual(['b']);
  expect(proxy.asked).toHaveLength(1);
});

test.each(['Too Many Requests', ''])("a proxy's rate limit (%j) is named, but doesn't make the API unreachable", async (body) => {
  const error = await errorOf(clusterAt([(await serving(429, body)).url]));
  expect(error).toMatchObject({ ...FROM_A_PROXY, kind: 'upstream', hint: expect.stringContaining('limit') });
});

test.each([
  [500, 'Internal Server Error'],
  [429, 'Too Many Requests'],
])("a proxy's own %i fails over too", async (status, body) => {
  const [proxy, node] = await Promise.all([serving(status, body), serving(200, '{"data":["b"]}')]);
  expect((await read(clusterAt([proxy.url, node.url]))).data).toEqual(['b']);
});

test.each<[string, number, string, Record<string, string>, string]>([
  ['has no node behind it', 502, page('502 Bad Gateway'), {}, 'pveproxy'],
  ['redirects to a login page', 302, page(''), { location: '/login' }, 'PROXMOX_HEADERS_FILE'],
  ['wants a login', 401, page('401 Authorization Required'), {}, 'Authorization header'],
  ['wants a login and has no page', 401, '', { 'www-authenticate': 'Basic realm="x"' }, 'Authorization header'],
  ['wants a header', 403, page('403 Forbidden'), {}, 'PROXMOX_HEADERS_FILE'],
  ['wants a header and has no page', 403, '', {}, 'PROXMOX_HEADERS_FILE'],
  ['wants a client certificate', 400, page('400 No required SSL certificate was sent'), {}, 'PROXMOX_CLIENT_CERT_FILE'],
  ['expects TLS', 400, page('400 The plain HTTP request was sent to HTTPS port'), {}, 'https://'],
  ["doesn't know the path", 404, '404 page not found\n', {}, 'path in PROXMOX_URL'],
  ["doesn't trust the node", 500, 'Internal Server Error', {}, 'certificate'],
])('a proxy that %s is named as the cause', async (_what, status, body, headers, advice) => {
  const { url } = await serving(status, body, headers);
  expect(await errorOf(clusterAt([url]))).toMatchObject({ ...FROM_A_PROXY, hint: expect.stringContaining(advice) });
});

test.each([
  [401, '', 'unauthenticated'],
  [403, '{"data":null}', 'forbidden'],
  [400, '{"errors":{"a":"wrong"},"data":null}', 'bad-parameter'],
  [404, '{"data":null}', 'not-found'],
  [500, '', 'upstream'],
  [500, '{"data":null}', 'upstream'],
  [500, 'the plugin got: Internal Server Error', 'upstream'],
])("the API's own %i is recognised after a proxy has replaced its reason phrase", async (status, body, kind) => {
  expect(await errorOf(clusterAt([(await serving(status, body)).url]))).toMatchObject({ kind });
});

test('extra headers are sent beside the token, and their values are redacted from responses', async () => {
  const server = await openSmallServer(({ headers }, response) =>
    response.end(
      JSON.stringify({
        data: { comment: `${headers['x-key']} ${headers['x-id']} ${headers['x-team']} ${headers.authorization?.slice(0, 3)}` },
      }),
    ),
  );
  opened.push(server);
  const headers = new Map([
    ['x-key', new Secret('k3y'.repeat(1_300))],
    ['x-id', new Secret('1d'.repeat(128))],
    ['x-team', new Secret('backup')],
  ]);
  expect((await read({ ...clusterAt([server.url]), headers })).data).toEqual({ comment: '[redacted] [redacted] backup PVE' });
});

test.each(['TLSv1.2', 'TLSv1.3'] as const)(
  'a proxy that wants a client certificate over %s gets it, or is named',
  async (maxVersion) => {
    const authority = await createAuthority();
    const leaf = await authority.issue('proxy');
    const { ca: cert, key } = await makeCertificates();
    const server = createServer({ ...leaf, ca: cert, requestCert: true, maxVersion }, (_request, response) =>
      response.end('{"data":[]}'),
    );
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    opened.push(server);
    const address = server.address();
    const settings = clusterAt([`https://127.0.0.1:${typeof address === 'object' ? address?.port : 0}`]);
    const tls = { ...settings.tls, caPem: authority.ca };
    expect(await errorOf({ ...settings, tls })).toMatchObject({
      ...FROM_A_PROXY,
      hint: expect.stringContaining('PROXMOX_CLIENT_CERT_FILE'),
    });
    expect(
      await errorOf({ ...settings, tls: { ...tls, clientCertificate: { certPem: cert, keyPem: new Secret(key) } } }),
    ).toBeUndefined();
  },
);
