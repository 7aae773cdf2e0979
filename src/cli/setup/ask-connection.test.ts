import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import tls, { createServer as createTlsServer } from 'node:tls';
import { generate } from 'selfsigned';
import { expect, onTestFinished, test, vi } from 'vitest';
import { askConnection, askHowToTrust } from './ask-connection.ts';
import { Skipped } from './dialog.ts';
import { renewTrust } from './renew-trust.ts';
import { CLUSTER, SERVER } from './setup-targets.ts';

/** Serves a self-signed certificate with this one name, until the test ends. */
async function serveCertificateFor(name) {
  const { cert, private: key } = await generate([{ name: 'commonName', value: name }], {
    keyType: 'ec',
    algorithm: 'sha256',
    extensions: [{ name: 'subjectAltName', altNames: [{ type: 2, value: name }] }],
  });
  const server = createTlsServer({ cert, key }).listen(0, '127.0.0.1');
  onTestFinished(() => server.close());
  await once(server, 'listening');
  return { cert, server };
}

test("the defaults lead past a proposed backup server that can't be reached", async () => {
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  onTestFinished(() => server.close());
  await once(server, 'listening');
  const url = `https://127.0.0.1:${server.address().port}`;
  const ui = {
    error: vi.fn(),
    text: vi.fn().mockResolvedValueOnce(url).mockRejectedValue(new Error('asked again')),
    choose: async (_, choices, first) => first ?? choices[0].value,
  };
  await expect(askConnection(ui, { ...SERVER, isOptional: true }, { url, storage: 'pbs' })).rejects.toBeInstanceOf(Skipped);
});

test("asks for another URL if the user wants none of the certificate's names", async () => {
  const { cert, server } = await serveCertificateFor('pbs1');
  const caFile = join(mkdtempSync(join(tmpdir(), 'ca-')), 'ca.pem');
  writeFileSync(caFile, cert);
  const texts = [`https://127.0.0.1:${server.address().port}`, caFile];
  const labels = ['Use a CA file', 'None of them: change the URL'];
  const ui = {
    warn: vi.fn(),
    show: vi.fn(),
    text: async ({ message }) => texts.shift() ?? expect.unreachable(message),
    async choose(message, choices) {
      const wantedLabel = labels.shift() ?? expect.unreachable(message);
      return choices.find(({ label }) => label === wantedLabel).value;
    },
  };
  // With its answers used up, the dialog throws the next question.
  await expect(askConnection(ui, SERVER)).rejects.toThrow(SERVER.whereQuestion);
  expect(labels).toEqual([]);
});

/** Starts two nodes, each with a self-signed certificate, and returns their URLs. */
function startTwoNodes(): Promise<string[]> {
  return Promise.all(
    ['pve1', 'pve2'].map(async (value) => {
      const { cert, private: key } = await generate([{ name: 'commonName', value }], { keyType: 'ec', algorithm: 'sha256' });
      const server = createTlsServer({ cert, key }).listen(0, '127.0.0.1');
      onTestFinished(() => server.close());
      await once(server, 'listening');
      return `https://127.0.0.1:${server.address().port}`;
    }),
  );
}

test('asks about several certificates in the plural, and one yes pins them all', async () => {
  const urls = await startTwoNodes();
  const ui = { show: vi.fn(), choose: vi.fn(async () => 'pin'), confirm: vi.fn(async () => true) };
  const answers = await askHowToTrust(ui, CLUSTER, urls, undefined);
  expect(answers.TLS_FINGERPRINT.split(',')).toHaveLength(2);
  expect(ui.choose.mock.calls.map(([question]) => question)).toEqual(['How do you want to trust them?']);
  expect(ui.confirm.mock.calls.map(([question]) => question)).toEqual([expect.stringMatching(/^Do they all match\?/)]);
});

test.each([
  ['has changed', 2, ['AA:'.repeat(32).slice(0, -1)], 'Do they all match?'],
  ['is no longer trusted', 2, [], 'Trust them in another way?'],
  ['is no longer trusted', 1, [], 'Trust it in another way?'],
])('a renewal counts each certificate that %s once (%i in all)', async (_, count, fingerprints, question) => {
  const [first, second] = await startTwoNodes();
  const urls = [first, count === 1 ? `${first}/again` : second];
  const ui = { show: vi.fn(), warn: vi.fn(), confirm: vi.fn(async () => false) };
  expect(await renewTrust(ui, CLUSTER, { urls, tls: { verify: true, fingerprints } })).toBe('untrusted');
  expect(ui.confirm.mock.calls).toEqual([[expect.stringContaining(question), false]]);
});

test.each([
  ['this machine trusts', true, 1],
  ['is self-signed', false, 0],
])('warns that a pin will end if a certificate which %s has another name: %s', async (_, isTrusted, warnings) => {
  const { cert, server } = await serveCertificateFor('pve1.example');
  // Stands in for the machine's list of authorities.
  const { createSecureContext } = tls;
  const trust = vi
    .spyOn(tls, 'createSecureContext')
    .mockImplementation((options) => createSecureContext({ ...options, ca: isTrusted ? cert : [] }));
  onTestFinished(() => trust.mockRestore());
  const ui = { show: vi.fn(), warn: vi.fn(), choose: async () => 'url' };
  expect(await askHowToTrust(ui, CLUSTER, [`https://127.0.0.1:${server.address().port}`], undefined)).toBe('url');
  expect(ui.warn).toHaveBeenCalledTimes(warnings);
});
