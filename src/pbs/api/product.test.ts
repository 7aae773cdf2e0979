import { expect, test } from 'vitest';
import { settingsFor } from '../../../test/support/harness.ts';
import { toolNamed } from '../../../test/support/tool-named.ts';
import { Secret } from '../../redact/secret.ts';
import { createRuntime } from '../../server/runtime.ts';
import { runTool } from '../../toolkit/run-tool.ts';
import { systemClock } from '../../util/time/clock.ts';

test.each([
  ['3.2.7', false],
  ['3.3.0', true],
])('deflate is offered to release %s (%s), but not before that is known', async (version, isOffered) => {
  const offers = [];
  async function get(url, _token, { offersDeflate }) {
    offers.push(offersDeflate);
    const data = url.endsWith('/version') ? { version } : [];
    return { status: 200, reason: 'OK', contentType: 'application/json', body: JSON.stringify({ data }) };
  }
  const server = {
    ...{ name: 'pbs', urls: ['https://127.0.0.1:8007'], tls: { verify: true, fingerprints: [] }, timeoutMs: 10_000 },
    ...{ tokenId: 'mcp@pbs!test', tokenSecret: new Secret('00000000-0000-4000-8000-000000000009') },
  };
  const settings = { ...settingsFor(server), backupServers: new Map([['pbs', server]]) };
  const runtime = createRuntime(settings, systemClock, () => ({ get, close: async () => undefined }));
  for (const tool of ['get_backup_server', 'list_backup_server_tasks'])
    await runTool(toolNamed(tool), {}, runtime.backupServers(), { form: 'text', maxChars: 8_000 });
  await runtime.close();
  expect([offers[0], offers.at(-1)]).toEqual([false, isOffered]);
});
