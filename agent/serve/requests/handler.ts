/** The types of endpoint groups. A group has a handler for each of its routes, and declares the `Parts` of a member that they need. */

import type { Envelope, Routes } from '../../../protocol/base/contract/api.ts';
import type { Route } from '../../../protocol/base/contract/routes.ts';
import { limited } from '../../../protocol/base/formats/rights.ts';
import type { Command } from '../../../protocol/base/input.ts';
import type { State } from '../../../protocol/base/state.ts';
import { refuseAsked } from '../../../protocol/control/users/asked.ts';
import { withStoredCheckout } from '../../../protocol/control/users/checkout.ts';
import { freshness } from '../../../protocol/views/queries/hosts.ts';
import { ApiError } from '../../base/api-error.ts';
import type { OwnRoutes, RouteRequest } from '../../between/operations/own-routes.ts';
import type { FirewallCheck } from '../../drivers/network/firewall-check.ts';
import { orFail } from '../../features/inputs/or-fail.ts';
import { type Answer, type Core, commandAt } from '../../loop/core.ts';
import type { Host } from './host.ts';

export interface Request<Parts = unknown> extends RouteRequest {
  host: Host<Parts>;
}

export type Handlers<Parts = unknown> = {
  [R in Route]: (request: Request<Parts>) => Promise<Answer<Routes[R]['out']>>;
};

/** Returns the member behind a request, or throws a one-line error that says how to become a member. */
export function memberOf<Parts>(request: { host: Host<Parts> }): Core & Parts {
  const { member, notice } = request.host;
  if (member) return member;
  if (notice !== null) throw new ApiError('NOT_A_MEMBER', notice);
  throw new ApiError(
    'NOT_A_MEMBER',
    'this host is not a member of a mesh yet: run `shoal init` for the first host, `shoal join INVITE` for others',
  );
}

export interface Answering {
  firewall: Pick<FirewallCheck, 'known'>;
}

/** Adds to an answer how fresh it is. */
export function envelopeOf<T>(
  { host }: { host: Host<Answering> },
  { warnings: own = [], ...answer }: Answer<T>,
): Envelope<T> {
  const { name, member } = host;
  if (!member) return { ...answer, freshness: { host: name, hosts: [], silent: [], warnings: own } };
  const { warnings, ...fresh } = member.loop.read(freshness);
  return { ...answer, freshness: { ...fresh, warnings: [...warnings, ...member.firewall.known(), ...own] } };
}

export const read = <T>(request: Pick<Request, 'host'>, query: (state: State) => T): T =>
  memberOf(request).loop.read(query);

/** Runs a command in the core and waits until it is acknowledged. The contract fixes the type of the answer. */
export const command = <T>(request: Pick<Request, 'host' | 'caller'>, wanted: Command): Promise<Answer<T>> =>
  commandAt(memberOf(request), { ...wanted, caller: request.caller.name, user: request.caller.user });

/** Returns the command, or throws if it names something that its user may not use. Call this before anything is done for the command (rule A7). */
export function allowed<Wanted extends Command>(
  request: Pick<Request, 'host' | 'caller'>,
  wanted: Wanted,
): Wanted {
  const user = limited(request.caller.user);
  if (!user) return wanted;
  const meant = read(request, (state) => withStoredCheckout(state, user, wanted));
  orFail(read(request, (state) => refuseAsked(state, user, meant)));
  return meant;
}

export const ownRoutes = <Parts>(handlers: Handlers<Parts>, request: Request<Parts>): OwnRoutes => ({
  call: async (route, { params = {}, query, body } = {}) =>
    handlers[route]({ ...request, params, query: new URLSearchParams(query), body }),
});
