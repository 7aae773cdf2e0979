import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { askConnection } from './ask-connection.ts';
import { Skipped } from './dialog.ts';
import { SERVER } from './subjects.ts';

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
