/** Endpoints that make, list and remove invites. */

import { z } from 'zod';
import { listInvites } from '../../../../protocol/control/invites/list.ts';
import { noteOf } from '../../../../protocol/control/invites/uses.ts';
import { outerAddressOf } from '../../../../protocol/membership/verdict/way.ts';
import type { InviteNote } from '../../../../protocol/model/objects/types/invite.ts';
import { MAX_USES } from '../../../../protocol/rows/trust/certificate.ts';
import { parseInvite } from '../../../../protocol/rows/trust/invite.ts';
import { ApiError } from '../../../base/api-error.ts';
import type { Identity } from '../../../base/keys/keys.ts';
import { createVerifier, sha256 } from '../../../base/keys/node-crypto.ts';
import { readBody } from '../../../features/inputs/body.ts';
import { dialInvited, type Inviting } from '../../../features/joining/invited.ts';
import { command, type Handlers, memberOf, type Request, read } from '../../requests/handler.ts';

type Parts = Inviting & { identity: Pick<Identity, 'mesh'> };

/** A thousand years: longer times would not fit into a certificate. */
const MAX_MS = 1_000 * 365 * 86_400_000;
/** Anything longer is not an id. It may be part of an invite's text, which no message should repeat. */
const MAX_ID_CHARACTERS = 25;

const inviteBody = z.strictObject({
  role: z.enum(['operator', 'worker']).optional(),
  expiresMs: z.number().int().positive().max(MAX_MS).optional(),
  uses: z.number().int().positive().max(MAX_USES).optional(),
  dial: z.strictObject({ address: z.ipv4(), port: z.number().int().min(1).max(65_535) }).optional(),
});
const removeBody = z.strictObject({ invites: z.array(z.string().min(1)).min(1).max(500) });

/** Returns an id unchanged, and reads the text of an invite. */
function named(request: Request<Parts>, given: string): string | InviteNote {
  if (given.length <= MAX_ID_CHARACTERS) return given;
  const parsed = parseInvite(given, { verify: createVerifier(), hash: sha256 }, Date.now());
  if (!parsed.ok) throw new ApiError('BAD_REQUEST', `nothing was removed: ${parsed.why}`);
  const { mesh } = parsed.invite;
  if (mesh !== memberOf(request).identity.mesh)
    throw new ApiError('BAD_REQUEST', `this invite is for another mesh (${mesh}): remove it there`);
  return noteOf(parsed.certificate, sha256);
}

export const invites = {
  'POST /invite': async (request) => {
    const member = memberOf(request);
    const { dial, ...limits } = readBody(inviteBody, request.body ?? {});
    const { text, note } = request.host.invite(limits);
    const { data } = await command<{ notes?: string[] }>(request, { command: 'recordInvite', invite: note });
    if (dial && !read(request, (state) => outerAddressOf(state, state.self))) dialInvited(member, dial);
    return { data: { invite: text, ...data } };
  },
  'GET /invites': async (request) => ({ data: read(request, listInvites) }),
  'POST /invites/remove': (request) => {
    const given = readBody(removeBody, request.body).invites;
    return command(request, { command: 'removeInvites', invites: given.map((one) => named(request, one)) });
  },
} satisfies Partial<Handlers<Parts>>;
