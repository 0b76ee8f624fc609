/** Endpoints for making, joining and leaving a mesh. */

import { z } from 'zod';
import { SITE_NAME_PATTERN, SITE_NAME_SYNTAX } from '../../../../protocol/base/formats/site-name.ts';
import { onlyWorkersWarnings } from '../../../../protocol/control/commands/hosts/leave.ts';
import { describeDataLeftBehind } from '../../../../protocol/control/commands/volumes/retire.ts';
import { liveHosts } from '../../../../protocol/membership/verdict/view.ts';
import { offlineDomainWarnings } from '../../../features/domains/retiring.ts';
import { validateBody } from '../../../features/inputs/body.ts';
import {
  type ApiHandlers,
  type ApiRequest,
  memberOf,
  readState,
  runAuthorizedCommand,
} from '../../requests/handler.ts';

const entryBody = z.strictObject({
  publicAddress: z.ipv4().optional(),
  site: z.string().regex(SITE_NAME_PATTERN, `expected ${SITE_NAME_SYNTAX}`).optional(),
});
const initBody = entryBody.extend({ encrypt: z.boolean().optional() });
const joinBody = entryBody.extend({ invite: z.string(), force: z.boolean().optional() });
const leaveBody = z.strictObject({ keep: z.boolean().optional(), force: z.boolean().optional() });

async function checkLeave(request: ApiRequest): Promise<{ losses: string[]; warnings: string[] }> {
  const self = readState(request, (state) => state.self);
  const ofRoles = readState(request, onlyWorkersWarnings);
  const { offline, warnings } = await offlineDomainWarnings(memberOf(request), [self]);
  const ofData = readState(request, (state) => describeDataLeftBehind(state, self));
  return { losses: [...offline, ...ofRoles, ...ofData], warnings: [...warnings, ...ofRoles, ...ofData] };
}

export const membershipEndpoints = {
  'GET /ping': async ({ host, caller: { user } }) => ({ data: { ...host.ping(), user } }),
  'POST /init': async ({ host, body }) => ({
    data: await host.init(undefined, validateBody(initBody, body ?? {})),
  }),
  'POST /join': async ({ host, body }) => {
    const { invite, ...options } = validateBody(joinBody, body);
    return { data: await host.join(invite, options) };
  },
  'GET /leave': async (request) => {
    const isLast = readState(request, liveHosts).length === 1;
    const { losses } = await checkLeave(request);
    return { data: { losses, isLast } };
  },
  'POST /leave': async (request) => {
    const { keep = false, force = false } = validateBody(leaveBody, request.body ?? {});
    const warnings = request.host.member ? (await checkLeave(request)).warnings : [];
    const farewell = () => runAuthorizedCommand<{ left: true }>(request, { command: 'leave', force });
    // `leave` returns null if the host has already left. That counts as success.
    const answer = await request.host.leave(keep, farewell);
    return answer
      ? { ...answer, warnings: [...(answer.warnings ?? []), ...warnings] }
      : { data: { left: true } };
  },
} satisfies Partial<ApiHandlers>;
