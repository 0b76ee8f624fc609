/** Speaks to `shoal console` as a tab does, without a browser. */
import { once } from 'node:events';
import { type ClientOptions, WebSocket } from 'ws';
import { type Link, SOCKET_PATH, SUBPROTOCOL, type ToPage } from '../../cli/console/messages.ts';
import { until } from '../cli/hosts.ts';

export interface Tab {
  heard: ToPage[];
  link(): Link | undefined;
  /** Resolves with the request's last message. */
  ask(request: object): Promise<ToPage>;
  /** resolves with the close code */
  closed: Promise<number>;
  close(): void;
}

/** `link`: as the console prints it. Rejects if the handshake is refused. */
export async function connectTab(link: string, options?: ClientOptions): Promise<Tab> {
  const { host, origin, hash } = new URL(link);
  const protocols = hash ? [SUBPROTOCOL, hash.slice(1)] : [SUBPROTOCOL];
  const socket = new WebSocket(`ws://${host}${SOCKET_PATH}`, protocols, options ?? { origin });
  const heard: ToPage[] = [];
  socket.on('message', (data) => heard.push(JSON.parse(String(data))));
  const closed = new Promise<number>((resolve) => socket.once('close', resolve));
  await once(socket, 'open');
  let lastId = 0;
  return {
    heard,
    closed,
    link: () => heard.findLast((message) => message.type === 'link')?.link,
    async ask(request) {
      const id = ++lastId;
      socket.send(JSON.stringify({ id, ...request }));
      const last = () => heard.find((one) => (one.type === 'end' || one.type === 'error') && one.id === id);
      await until('the console answers', async () => last() !== undefined);
      return last()!;
    },
    close: () => socket.close(),
  };
}

/** Connects, and waits until an agent answers. */
export async function readyTab(link: string): Promise<Tab> {
  const tab = await connectTab(link);
  await until('the link is up', async () => tab.link()?.status === 'up');
  return tab;
}
