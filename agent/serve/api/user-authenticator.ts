/**
 * Tells which user speaks on a connection to the socket for users (rule A6). Only the account `shoal` can
 * open that socket, and sshd lets it run only `shoal __connect`, whose first request names the key that sshd
 * has checked.
 */

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { User } from '../../../protocol/base/contract/rights.ts';
import { sameValue } from '../../../protocol/base/wire/same.ts';
import { usersAllowedNow } from '../../../protocol/control/users/admitted.ts';
import { ApiError } from '../../base/api-error.ts';
import { everySeconds } from '../../base/system/periodic.ts';
import { sshKeyFingerprint } from '../../features/users/account.ts';
import type { DockerServerContext } from '../docker-api/serve.ts';
import { memberOf } from '../requests/handler.ts';
import type { AgentHost } from '../requests/host.ts';

/** One key must not take all connections of the socket. */
const MAX_OF_KEY = 100;

export interface SshUserAuth {
  /** Takes the first request of a connection. Returns false for all later ones. */
  greet(message: IncomingMessage, response: ServerResponse): boolean;
  /** Throws ApiError unless the connection's key belongs to a user now. */
  identify(socket: Socket): Promise<Pick<DockerServerContext, 'caller' | 'countStream'>>;
  close(): void;
}

/** Each user gets a counter of streams of its own, so that none can lock the others out. */
export function openSshUserAuth(
  host: AgentHost,
  newCounter: () => DockerServerContext['countStream'],
): SshUserAuth {
  const counters = new Map<string, DockerServerContext['countStream']>();
  /** `user`: the rights with which the connection was used */
  const connections = new Map<Socket, { key: string; user?: User }>();
  const userWith = (key: string | undefined): User | undefined => {
    const found = host.member?.loop
      .read(usersAllowedNow)
      .find(({ keys }) => keys.some((one) => sshKeyFingerprint(one) === key));
    if (!found) return undefined;
    const { keys: _keys, until: _until, stamp: _stamp, ...user } = found;
    return user;
  };
  return {
    greet({ socket, url = '' }, response) {
      if (connections.has(socket)) return false;
      const key = url.slice(1);
      if ([...connections.values()].filter((one) => one.key === key).length >= MAX_OF_KEY) socket.destroy();
      else
        connections.set(
          socket.once('close', () => connections.delete(socket)),
          { key },
        );
      response.writeHead(204).end();
      return true;
    },
    async identify(socket) {
      // A host that has been off may not know of a removal yet (rule C3).
      await host.settled;
      memberOf({ host });
      const connection = connections.get(socket);
      const user = userWith(connection?.key);
      if (!connection || !user)
        throw new ApiError(
          'NOT_ALLOWED',
          'this SSH key belongs to no user, or has expired: ask an admin to add it with `shoal user add`, or to renew it with `shoal user update`',
        );
      connection.user ??= user;
      const countStream = counters.getOrInsertComputed(user.name, newCounter);
      return { caller: { name: user.name, right: user.role, user }, countStream };
    },
    // Closes connections whose user has changed or is gone, since log streams and shells make no further
    // request that could be refused.
    close: everySeconds(1, () => {
      for (const [socket, { key, user }] of connections)
        if (user && !sameValue(user, userWith(key))) socket.destroy();
    }),
  };
}
