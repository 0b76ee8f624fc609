/** The socket of `x-shoal: {socket: read-only}`: a fixed list of routes, and no values of environment variables (rule A3). */
import { passToEngine } from './engine.ts';
import { DockerError, type DockerHandler } from './handler.ts';
import { routerOf } from './router.ts';

/**
 * The method is not enough: `archive`, `export`, `attach/ws`, `top` and `/configs` are GET too, and show files, input or
 * variables. A route whose answer has `Env` needs a handler that returns the body.
 */
const READING = [
  'HEAD /_ping',
  ...['/_ping', '/version', '/info', '/events', '/swarm', '/containers/json', '/images/json'],
  ...['/containers/:id/json', '/containers/:id/stats', '/containers/:id/logs'],
  ...['/services', '/services/:id', '/services/:id/logs', '/tasks', '/tasks/:id', '/tasks/:id/logs'],
  ...['/nodes', '/nodes/:id', '/networks', '/networks/:id'],
].map((route) => (route.startsWith('/') ? `GET ${route}` : route));

const findReading = routerOf(Object.fromEntries(READING.map((route) => [route, passToEngine])));

const withoutValues = (key: string, value: unknown): unknown =>
  key === 'Env' && Array.isArray(value) ? value.map((entry) => String(entry).replace(/=.*/s, '=')) : value;

export const readingOnly =
  (handler: DockerHandler): DockerHandler =>
  async (request) => {
    const { message, path, query, isUpgrade } = request;
    const { method = 'GET', headers } = message;
    const hasBody = Number(headers['content-length']) > 0 || headers['transfer-encoding'] !== undefined;
    if (isUpgrade || hasBody || !findReading(method, path))
      throw new DockerError(
        403,
        `${method} ${path} is refused: this socket is read-only (x-shoal: {socket: read-only})`,
      );
    // The details of a container's log lines may be values of its variables.
    if (/^\/(services|tasks)\//.exec(path) === null) query.delete('details');
    const reply = await handler(request);
    if (!reply || reply.body === undefined) return reply ?? undefined;
    const body = Buffer.isBuffer(reply.body) ? JSON.parse(String(reply.body)) : reply.body;
    return { ...reply, body: Buffer.from(`${JSON.stringify(body, withoutValues)}\n`) };
  };
