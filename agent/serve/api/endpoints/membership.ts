/** Endpoints for making, joining and leaving a mesh. */

import { z } from 'zod';
import { SITE_NAME_PATTERN, SITE_NAME_SYNTAX } from '../../../../protocol/base/formats/site-name.ts';
import { leaveLosses } from '../../../../protocol/control/commands/hosts/questions.ts';
import { liveHosts } from '../../../../protocol/membership/verdict/view.ts';
import type { WhatIfContext } from '../../../data/standby/whatif.ts';
import { offlineDomainWarnings } from '../../../features/domains/retiring.ts';
import { validateBody } from '../../../features/inputs/body.ts';
import {
  type ApiHandlers,
  type ApiRequest,
  memberOf,
  readState,
  runAuthorizedCommand,
} from '../../requests/handler.ts';
import { requireLeaveConsent } from './host-consent.ts';

const entryBody = z.strictObject({
  publicAddress: z.ipv4().optional(),
  site: z.string().regex(SITE_NAME_PATTERN, `expected ${SITE_NAME_SYNTAX}`).optional(),
});
const initBody = entryBody.extend({ encrypt: z.boolean().optional() });
const joinBody = entryBody.extend({ invite: z.string(), force: z.boolean().optional() });
const leaveBody = z.strictObject({ keep: z.boolean().optional(), force: z.boolean().optional() });

async function checkLeave(request: ApiRequest) {
  const self = readState(request, (state) => state.self);
  const { offline, warnings } = await offlineDomainWarnings(memberOf(request), [self]);
  const losses = readState(request, (state) => leaveLosses(state, offline)).map(({ text }) => text);
  // The warnings about domains already cover those that go offline.
  const others = losses.filter((text) => !offline.includes(text));
  return { offline, losses, warnings: [...warnings, ...others] };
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
    const { offline = [], warnings = [] } = request.host.member ? await checkLeave(request) : {};
    // The core refuses the last host, whatever it confirms.
    if (request.host.member && !force && readState(request, liveHosts).length > 1)
      await requireLeaveConsent(request, offline);
    const farewell = () => runAuthorizedCommand<{ left: true }>(request, { command: 'leave', force });
    // `leave` returns null if the host has already left. That counts as success.
    const answer = await request.host.leave(keep, farewell);
    return answer
      ? { ...answer, warnings: [...(answer.warnings ?? []), ...warnings] }
      : { data: { left: true } };
  },
} satisfies Partial<ApiHandlers<WhatIfContext>>;
