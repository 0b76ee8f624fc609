/** Endpoints for making, joining and leaving a mesh. */

import { z } from 'zod';
import { SITE_NAME, SITE_NAME_TEXT } from '../../../../protocol/base/formats/site-name.ts';
import { readBody } from '../../../features/inputs/body.ts';
import { command, type Handlers } from '../../requests/handler.ts';

const entryBody = z.strictObject({
  publicAddress: z.ipv4().optional(),
  site: z.string().regex(SITE_NAME, `expected ${SITE_NAME_TEXT}`).optional(),
});
const initBody = entryBody.extend({ encrypt: z.boolean().optional() });
const joinBody = entryBody.extend({ invite: z.string(), force: z.boolean().optional() });
const leaveBody = z.strictObject({ keep: z.boolean().optional(), force: z.boolean().optional() });

export const membership = {
  'GET /ping': async ({ host, caller: { user } }) => ({ data: { ...host.ping(), user } }),
  'POST /init': async ({ host, body }) => ({
    data: await host.init(undefined, readBody(initBody, body ?? {})),
  }),
  'POST /join': async ({ host, body }) => {
    const { invite, ...options } = readBody(joinBody, body);
    return { data: await host.join(invite, options) };
  },
  'POST /leave': async (request) => {
    const { keep = false, force = false } = readBody(leaveBody, request.body ?? {});
    const farewell = () => command<{ left: true }>(request, { command: 'leave', force });
    // `leave` returns null if the host has already left. That counts as success.
    return (await request.host.leave(keep, farewell)) ?? { data: { left: true } };
  },
} satisfies Partial<Handlers>;
