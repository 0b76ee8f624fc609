/** Answers a caller that may only read: no values of environment variables (rule A3). */
import { jsonForCaller } from '../requests/caller.ts';
import type { DockerHandler } from './handler.ts';

export const withoutEnvValues =
  (handler: DockerHandler): DockerHandler =>
  async (request) => {
    const { path, query, caller } = request;
    // The details of a container's log lines may be values of its variables.
    if (/^\/(services|tasks)\//.exec(path) === null) query.delete('details');
    const reply = await handler(request);
    if (!reply || reply.body === undefined) return reply ?? undefined;
    const body = Buffer.isBuffer(reply.body) ? JSON.parse(String(reply.body)) : reply.body;
    return { ...reply, body: Buffer.from(jsonForCaller(caller, body)) };
  };
