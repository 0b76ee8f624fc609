/** Endpoints for making, joining and leaving a mesh. */

import { z } from 'zod';
import { SITE_NAME, SITE_NAME_TEXT } from '../../../../protocol/base/formats/site-name.ts';
import { onlyWorkersWarnings } from '../../../../protocol/control/commands/hosts/leave.ts';
import { dataLeftLines } from '../../../../protocol/control/commands/volumes/retire.ts';
import { liveHosts } from '../../../../protocol/membership/verdict/view.ts';
import { domainsWithout } from '../../../features/domains/retiring.ts';
import { readBody } from '../../../features/inputs/body.ts';
import { command, type Handlers, memberOf, type Request, read } from '../../requests/handler.ts';

const entryBody = z.strictObject({
  publicAddress: z.ipv4().optional(),
  site: z.string().regex(SITE_NAME, `expected ${SITE_NAME_TEXT}`).optional(),
});
const initBody = entryBody.extend({ encrypt: z.boolean().optional() });
const joinBody = entryBody.extend({ invite: z.string(), force: z.boolean().optional() });
const leaveBody = z.strictObject({ keep: z.boolean().optional(), force: z.boolean().optional() });

async function checkLeave(request: Request): Promise<{ losses: string[]; warnings: string[] }> {
  const self = read(request, (state) => state.self);
  const ofRoles = read(request, onlyWorkersWarnings);
  const { offline, warnings } = await domainsWithout(memberOf(request), [self]);
  const ofData = read(request, (state) => dataLeftLines(state, self));
  return { losses: [...offline, ...ofRoles, ...ofData], warnings: [...warnings, ...ofRoles, ...ofData] };
}

export const membership = {
  'GET /ping': async ({ host, caller: { user } }) => ({ data: { ...host.ping(), user } }),
  'POST /init': async ({ host, body }) => ({
    data: await host.init(undefined, readBody(initBody, body ?? {})),
  }),
  'POST /join': async ({ host, body }) => {
    const { invite, ...options } = readBody(joinBody, body);
    return { data: await host.join(invite, options) };
  },
  'GET /leave': async (request) => {
    const isLast = read(request, liveHosts).length === 1;
    const { losses } = await checkLeave(request);
    return { data: { losses, isLast } };
  },
  'POST /leave': async (request) => {
    const { keep = false, force = false } = readBody(leaveBody, request.body ?? {});
    const warnings = request.host.member ? (await checkLeave(request)).warnings : [];
    const farewell = () => command<{ left: true }>(request, { command: 'leave', force });
    // `leave` returns null if the host has already left. That counts as success.
    const answer = await request.host.leave(keep, farewell);
    return answer
      ? { ...answer, warnings: [...(answer.warnings ?? []), ...warnings] }
      : { data: { left: true } };
  },
} satisfies Partial<Handlers>;
