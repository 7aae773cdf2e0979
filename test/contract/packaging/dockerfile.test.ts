import { readFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { authFile, bearer, openHttp, post } from '../../support/http.ts';
import { load, VALID_ENV } from '../../support/settings.ts';

it("the Dockerfile's HTTP example answers at the address that it publishes, and refuses other names", async () => {
  const allowedHost = readFileSync('Dockerfile', 'utf8').match(/(?<=--allowed-host )\S+/g) ?? [];
  const { sha256, headers } = bearer('alice');
  const flags = { http: '0.0.0.0:0', authFile: authFile([{ name: 'alice', sha256 }]), allowedHost };
  const server = await openHttp(await load({ env: VALID_ENV }), flags);
  onTestFinished(() => server.close());

  const url = `http://127.0.0.1:${new URL(server.url).port}/mcp`;
  const ping = (host: string) => post(url, { jsonrpc: '2.0', id: 1, method: 'ping' }, { ...headers, host });
  expect(await ping('127.0.0.1:8765')).toMatchObject({ status: 200 });
  expect(await ping('localhost:8765')).toMatchObject({ status: 200 });
  expect(await ping('other.example.com:8765')).toMatchObject({ status: 403 });
});
