/**
 * A stand-in for engines that cannot run in tests. It passes requests on to a real Docker, but describes the
 * engine differently.
 */
import { once } from 'node:events';
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import { json } from 'node:stream/consumers';

export interface Pretence {
  /** replaces fields of `/info` */
  info: object;
  /** the engine sees nothing below this folder, as a snap */
  hidden?: string;
}

function reply(answer: ServerResponse, status: number, body: object): void {
  answer.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
}

/** Returns a function that closes the stand-in. */
export async function standIn(socketPath: string, listenAt: string, { info, hidden }: Pretence) {
  async function handle(incoming: IncomingMessage, answer: ServerResponse): Promise<void> {
    const { method, url: path = '', headers } = incoming;
    const body = Buffer.concat(await incoming.toArray());
    const { Mounts = [] } = path.includes('/containers/create') ? JSON.parse(String(body)).HostConfig : {};
    const unseen = Mounts.find(({ Source }: { Source: string }) => hidden && Source.startsWith(hidden));
    const missing = 'invalid mount config for type "bind": bind source path does not exist';
    if (unseen) return reply(answer, 400, { message: `${missing}: ${unseen.Source}` });
    const forward = request({ socketPath, method, path, headers, agent: false }).end(body);
    answer.on('close', () => forward.on('error', () => undefined).destroy());
    const [response] = await once(forward, 'response');
    if (path.endsWith('/info')) return reply(answer, 200, { ...Object(await json(response)), ...info });
    answer.writeHead(response.statusCode, response.headers).flushHeaders();
    response.on('error', () => answer.destroy()).pipe(answer);
  }
  const server = createServer((incoming, answer) => handle(incoming, answer).catch(() => answer.destroy()));
  await once(server.listen(listenAt), 'listening');
  return () => server.close().closeAllConnections();
}
