import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

/** The fate of a request between the agent and the engine. */
export type Fault = 'pass' | 'swallow' | 'hideAnswer' | 'serverError';

/** A proxy before an engine's socket that breaks things, as networks and busy daemons do. */
export interface FaultyProxy {
  url: string;
  /**
   * decides for each request; `swallow`: it never reaches the engine; `hideAnswer`: only its answer is lost;
   * `serverError`: 500
   */
  rule(decide: (method: string, path: string) => Fault): void;
  /** number of requests with a fault so far */
  hits(): number;
  /** loses the bodies of these answers, such as the event stream, until it is called with null */
  mute(path: string | null): void;
  /** number of pieces lost that way */
  muted(): number;
  /** breaks every connection, streams too, or only those whose path contains `part` */
  cut(part?: string): void;
  /**
   * number of requests so far whose path contains `part` and that the engine has received, or has answered
   */
  sent(part: string): number;
  done(part: string): number;
  close(): Promise<void>;
}

/** Listens at a path, or, with 0, at a port of this machine. */
export async function faultyProxy(socketPath: string, listenAt: string | 0): Promise<FaultyProxy> {
  let decide: (method: string, path: string) => Fault = () => 'pass';
  let hits = 0;
  let mutedPath: string | null = null;
  let muted = 0;
  const open = new Set<Socket>();
  const asked = new Map<ServerResponse, string>();
  const sent: string[] = [];
  const done: string[] = [];

  function handle(incoming: IncomingMessage, answer: ServerResponse): void {
    const { method = 'GET', url: path = '/', headers } = incoming;
    const fault = decide(method, path);
    asked.set(answer, path);
    answer.once('close', () => asked.delete(answer));
    if (fault !== 'pass') hits += 1;
    if (fault === 'swallow') return;
    if (fault === 'serverError') {
      incoming.resume();
      answer.writeHead(500, { 'content-type': 'application/json' });
      return void answer.end(JSON.stringify({ message: 'server error' }));
    }
    const forward = request({ socketPath, method, path, headers, agent: false }, (response) => {
      response.on('end', () => done.push(path));
      if (fault === 'hideAnswer') return void response.resume();
      answer.writeHead(response.statusCode ?? 502, response.headers);
      answer.flushHeaders();
      response.on('data', (chunk) => {
        if (mutedPath !== null && path.includes(mutedPath)) muted += 1;
        else answer.write(chunk);
      });
      response.on('end', () => answer.end());
      response.on('error', () => answer.destroy());
    });
    forward.on('finish', () => sent.push(path));
    forward.on('error', () => answer.destroy());
    answer.on('close', () => fault === 'pass' && forward.destroy());
    incoming.pipe(forward);
  }

  const server = createServer(handle);
  server.on('connection', (socket) => {
    open.add(socket);
    socket.once('close', () => open.delete(socket));
  });
  await new Promise<void>((resolve) =>
    server.listen(listenAt === 0 ? { port: 0, host: '127.0.0.1' } : { path: listenAt }, resolve),
  );
  const address = server.address();

  const cut = (part?: string) => {
    if (part === undefined) for (const socket of open) socket.destroy();
    else for (const [answer, path] of asked) if (path.includes(part)) answer.destroy();
  };
  return {
    url: typeof address === 'object' ? `tcp://127.0.0.1:${address?.port}` : `unix://${listenAt}`,
    rule(next) {
      decide = next;
    },
    hits: () => hits,
    mute(path) {
      mutedPath = path;
      muted = 0;
    },
    muted: () => muted,
    sent: (part) => sent.filter((path) => path.includes(part)).length,
    done: (part) => done.filter((path) => path.includes(part)).length,
    cut,
    async close() {
      cut();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}
