import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';

/** A TCP proxy in front of a server, which can count and drop connections. */
export interface TcpProxy {
  readonly url: string;
  /** How many connections were opened. */
  connections(): number;
  close(): void;
}

/** @param host address that the proxy listens on */
export async function openTcpProxy(to: string, host = '127.0.0.1'): Promise<TcpProxy> {
  const target = new URL(to);
  const open = new Set<Socket>();
  let connections = 0;
  const server = createServer((socket) => {
    connections += 1;
    const onward = connect(Number(target.port), target.hostname);
    for (const end of [socket, onward]) {
      open.add(end);
      end.on('error', () => undefined).on('close', () => open.delete(end));
    }
    socket.pipe(onward).pipe(socket);
  });
  await once(server.listen(0, host), 'listening');
  const address = server.address();
  if (typeof address !== 'object' || address === null) throw new Error('the door listens on no port');
  return {
    url: `${target.protocol}//${host.includes(':') ? `[${host}]` : host}:${address.port}`,
    connections: () => connections,
    close: () => {
      for (const socket of open) socket.destroy();
      server.close();
    },
  };
}
