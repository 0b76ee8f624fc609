/** Endpoints that make, list and remove invites. */

import { z } from 'zod';
import { listInvites } from '../../../../protocol/control/invites/list.ts';
import { inviteFromCertificate } from '../../../../protocol/control/invites/uses.ts';
import { publicIpOf } from '../../../../protocol/membership/verdict/reachability.ts';
import type { InviteRecord } from '../../../../protocol/model/objects/types/invite.ts';
import { MAX_INVITE_USES } from '../../../../protocol/rows/trust/certificate.ts';
import { decodeAndVerifyInvite } from '../../../../protocol/rows/trust/invite.ts';
import { ApiError } from '../../../base/api-error.ts';
import type { Identity } from '../../../base/keys/keys.ts';
import { createVerifier, sha256 } from '../../../base/keys/node-crypto.ts';
import { validateBody } from '../../../features/inputs/body.ts';
import { dialInvitedHost, type InvitedDialContext } from '../../../features/joining/invited.ts';
import {
  type ApiHandlers,
  type ApiRequest,
  memberOf,
  planCommand,
  readState,
  runAuthorizedCommand,
} from '../../requests/handler.ts';
import { confirmationIn } from '../../requests/query.ts';

type Parts = InvitedDialContext & { identity: Pick<Identity, 'mesh'> };

/** A thousand years: longer times would not fit into a certificate. */
const MAX_MS = 1_000 * 365 * 86_400_000;
/** Anything longer is not an id. It may be part of an invite's text, which no message should repeat. */
const MAX_ID_CHARACTERS = 25;

const inviteBody = z.strictObject({
  role: z.enum(['operator', 'worker']).optional(),
  expiresMs: z.number().int().positive().max(MAX_MS).optional(),
  uses: z.number().int().positive().max(MAX_INVITE_USES).default(1),
  dial: z.strictObject({ address: z.ipv4(), port: z.number().int().min(1).max(65_535) }).optional(),
});
const removeBody = z.strictObject({ invites: z.array(z.string().min(1)).min(1).max(500) });

/** Returns an id unchanged, and reads the text of an invite. */
function named(request: ApiRequest<Parts>, given: string): string | InviteRecord {
  if (given.length <= MAX_ID_CHARACTERS) return given;
  const parsed = decodeAndVerifyInvite(given, { verify: createVerifier(), hash: sha256 }, Date.now());
  if (!parsed.ok) throw new ApiError('BAD_REQUEST', `nothing was removed: ${parsed.why}`);
  const { mesh } = parsed.invite;
  if (mesh !== memberOf(request).identity.mesh)
    throw new ApiError('BAD_REQUEST', `this invite is for another mesh (${mesh}): remove it there`);
  return inviteFromCertificate(parsed.certificate, sha256);
}

const removalOf = (request: ApiRequest<Parts>) => ({
  command: 'removeInvites' as const,
  invites: validateBody(removeBody, request.body).invites.map((one) => named(request, one)),
});

export const inviteEndpoints = {
  'POST /invite': async (request) => {
    const member = memberOf(request);
    const { dial, ...limits } = validateBody(inviteBody, request.body ?? {});
    const { text, note } = request.host.invite(limits);
    const { data } = await runAuthorizedCommand<{ notes?: string[] }>(request, {
      command: 'recordInvite',
      invite: note,
      ...confirmationIn(request.query),
    });
    if (dial && !readState(request, (state) => publicIpOf(state, state.self))) dialInvitedHost(member, dial);
    return { data: { invite: text, ...data } };
  },
  'GET /invites': async (request) => ({ data: readState(request, listInvites) }),
  'POST /invites/remove': (request) => runAuthorizedCommand(request, removalOf(request)),
  'POST /invites/remove/plan': (request) => planCommand(request, removalOf(request)),
} satisfies Partial<ApiHandlers<Parts>>;
