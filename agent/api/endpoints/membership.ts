/** Endpoints for making, joining and leaving a mesh, and for invites. */
import { z } from 'zod';
import { readBody } from '../../requests/body.ts';
import { command, type Handlers, memberOf } from '../../requests/handler.ts';

const initBody = z.strictObject({ publicAddress: z.ipv4().optional() });
const joinBody = initBody.extend({ invite: z.string(), force: z.boolean().optional() });
const inviteBody = z.strictObject({
  role: z.enum(['operator', 'worker']).optional(),
  expiresMs: z.number().int().positive().optional(),
  uses: z.number().int().positive().optional(),
});
const leaveBody = z.strictObject({ keep: z.boolean().optional(), force: z.boolean().optional() });

export const membership = {
  'GET /ping': async ({ host }) => ({ data: host.ping() }),
  'POST /init': async ({ host, body }) => ({
    data: await host.init(undefined, readBody(initBody, body ?? {})),
  }),
  'POST /join': async ({ host, body }) => {
    const { invite, ...options } = readBody(joinBody, body);
    return { data: await host.join(invite, options) };
  },
  'POST /invite': async (request) => {
    memberOf(request);
    return { data: { invite: request.host.invite(readBody(inviteBody, request.body ?? {})) } };
  },
  'POST /leave': async (request) => {
    const { keep = false, force = false } = readBody(leaveBody, request.body ?? {});
    const farewell = () => command<{ left: true }>(request, { command: 'leave', force });
    // `leave` returns null if the host has already left. That counts as success.
    return (await request.host.leave(keep, farewell)) ?? { data: { left: true } };
  },
} satisfies Partial<Handlers>;
