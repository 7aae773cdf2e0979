/** Serves a home lab on a loopback port, for tests that start the built program. */
import { mkdtempSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { systemClock } from '../../src/util/time/clock.ts';
import { type HomeLab, NOW } from './home-lab.ts';

/** Returns the variables with which the program reaches the lab. They also set its clock to the lab's date. */
export async function serveLab(lab: HomeLab): Promise<Record<string, string>> {
  const shiftMs = 1000 * NOW - Date.now();
  const { get } = lab.start({ ...systemClock, now: () => Date.now() + shiftMs });
  const server = createServer(async (request, response) => {
    const options = { signal: new AbortController().signal, timeoutMs: 60_000 };
    const { status, reason, body, serverTime } = await get(`http://lab${request.url}`, '', options);
    response
      .writeHead(status, reason, { 'content-type': 'application/json', date: new Date(serverTime).toUTCString() })
      .end(body);
  });
  await new Promise((listening) => server.listen(0, '127.0.0.1', listening));
  onTestFinished(() => void server.close().closeAllConnections());
  return {
    HOME: mkdtempSync(join(tmpdir(), 'lab-')),
    NODE_OPTIONS: `--import=data:text/javascript,const{now}=Date;Date.now=()=>now()+(${shiftMs})`,
    PROXMOX_URL: `http://127.0.0.1:${server.address().port}`,
    PROXMOX_TOKEN_ID: 'mcp@pve!test',
    PROXMOX_TOKEN_SECRET: '00000000-0000-4000-8000-000000000009',
  };
}
