/** Endpoints for users, and for the grants of their stacks. */

import { z } from 'zod';
import { RIGHTS } from '../../../../protocol/base/contract/rights.ts';
import { GRANT_KINDS } from '../../../../protocol/base/contract/users.ts';
import { isoText } from '../../../../protocol/base/time.ts';
import { usersAllowedNow } from '../../../../protocol/control/users/admitted.ts';
import { listGrants } from '../../../../protocol/control/users/grants.ts';
import { MAX_STACK_GRANTS } from '../../../../protocol/model/objects/types/stack-grants.ts';
import { MAX_USER_SCOPES } from '../../../../protocol/model/objects/types/user.ts';
import { knownUsers } from '../../../../protocol/model/objects/users.ts';
import { validateBody } from '../../../features/inputs/body.ts';
import { lifetimeShape } from '../../../features/inputs/deploy-body.ts';
import { sshKeyFingerprint } from '../../../features/users/account.ts';
import { askAdmittedUsers, type SshAccountContext } from '../../../features/users/hosts.ts';
import {
  type ApiHandlers,
  memberOf,
  planCommand,
  readState,
  runAuthorizedCommand,
} from '../../requests/handler.ts';

const names = (most: number) => z.array(z.string().max(most)).max(MAX_USER_SCOPES).optional();
const userBody = z.strictObject({
  name: z.string().max(200),
  keys: z.array(z.string().max(10_000)).max(100),
  role: z.enum(RIGHTS),
  stacks: names(100),
  domains: names(253),
  access: z.string().max(100).optional(),
  mounts: names(300),
  expiresMs: lifetimeShape.optional(),
});
const updateBody = z.strictObject({
  keys: userBody.shape.keys.optional(),
  expiresMs: lifetimeShape.nullable().optional(),
});
const grant = z.strictObject({ kind: z.enum(GRANT_KINDS), name: z.string().max(500) });
const grantBody = z.strictObject({
  stack: z.string().max(100),
  grants: z.array(grant).min(1).max(MAX_STACK_GRANTS),
});

export const userEndpoints = {
  'GET /users': async (request) => {
    const { open, unconfirmed, notes } = await askAdmittedUsers(memberOf(request));
    const users = readState(request, knownUsers).map(({ keys, until, stamp: _, ...user }) => ({
      ...user,
      fingerprints: keys.map(sshKeyFingerprint),
      expiresAt: until === null ? null : isoText(until),
      hosts: open.flatMap(({ host, stamps }) => (Object.hasOwn(stamps, user.name) ? host : [])),
    }));
    const silent = unconfirmed.map(
      (host) => `${host} does not answer, so it may still be using an outdated list of users`,
    );
    return {
      data: { users: users.sort((a, b) => (a.name < b.name ? -1 : 1)), notes: [...notes, ...silent] },
    };
  },
  'POST /users': async (request) => {
    const added = validateBody(userBody, request.body);
    const { name } = added;
    const { data, ...kept } = await runAuthorizedCommand<{ isNew: boolean; notes: string[] }>(request, {
      command: 'addUser',
      added,
    });
    const stamp = readState(request, knownUsers).find((one) => one.name === name)?.stamp;
    const { open, unconfirmed, notes } = await askAdmittedUsers(
      memberOf(request),
      (stamps) => stamps[name] === stamp,
    );
    const hosts = open.flatMap(({ host }) => (unconfirmed.includes(host) ? [] : host));
    return {
      ...kept,
      data: { name, isNew: data.isNew, hosts, unconfirmed, notes: [...data.notes, ...notes] },
    };
  },
  'DELETE /users/:name': async (request) => {
    const name = request.params['name'] ?? '';
    const answer = await runAuthorizedCommand(request, { command: 'removeUser', name });
    const { unconfirmed } = await askAdmittedUsers(
      memberOf(request),
      (stamps) => !Object.hasOwn(stamps, name),
    );
    return { ...answer, data: { name, unconfirmed, notes: [] } };
  },
  'POST /users/:name/remove/plan': (request) =>
    planCommand(request, { command: 'removeUser', name: request.params['name'] ?? '' }),
  'POST /users/:name': async (request) => {
    const name = request.params['name'] ?? '';
    const update = validateBody(updateBody, request.body);
    const answer = await runAuthorizedCommand<{ notes: string[] }>(request, {
      command: 'updateUser',
      name,
      update,
    });
    // No host admits an expired user, so none has a stamp for it.
    const stamp = readState(request, usersAllowedNow).find((one) => one.name === name)?.stamp;
    const { unconfirmed } = await askAdmittedUsers(memberOf(request), (stamps) => stamps[name] === stamp);
    return { ...answer, data: { name, unconfirmed, notes: answer.data.notes } };
  },
  'GET /grants': async (request) => ({
    data: readState(request, (state) => listGrants(state, request.query.get('stack'))),
  }),
  'POST /grants': async (request) =>
    runAuthorizedCommand(request, { command: 'grant', ...validateBody(grantBody, request.body) }),
  'POST /grants/revoke': async (request) =>
    runAuthorizedCommand(request, { command: 'revoke', ...validateBody(grantBody, request.body) }),
  'POST /grants/revoke/plan': async (request) =>
    planCommand(request, { command: 'revoke', ...validateBody(grantBody, request.body) }),
} satisfies Partial<ApiHandlers<SshAccountContext>>;
