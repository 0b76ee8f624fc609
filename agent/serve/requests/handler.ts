/**
 * The types of endpoint groups. A group has a handler for each of its routes, and declares the `Parts` of a
 * member that they need.
 */

import type { ApiEnvelope, ApiRoutes } from '../../../protocol/base/contract/api.ts';
import type { JsonRoute } from '../../../protocol/base/contract/routes.ts';
import { restrictedUser } from '../../../protocol/base/formats/rights.ts';
import type { Command } from '../../../protocol/base/input.ts';
import type { State } from '../../../protocol/base/state.ts';
import { dryRunCommand, type PlannedCommand } from '../../../protocol/control/commands/change-plan.ts';
import { refuseDeployerCommand } from '../../../protocol/control/users/asked.ts';
import { withStoredPathsAndModes } from '../../../protocol/control/users/checkout.ts';
import { answerFreshness } from '../../../protocol/views/queries/hosts.ts';
import { ApiError } from '../../base/api-error.ts';
import type { LocalApi, RouteRequest } from '../../between/operations/own-routes.ts';
import type { FirewallCheck } from '../../drivers/network/firewall-check.ts';
import { orFail } from '../../features/inputs/or-fail.ts';
import { type ApiAnswer, type Core, submitCommand } from '../../loop/core.ts';
import type { AgentHost } from './host.ts';

export interface ApiRequest<Parts = unknown> extends RouteRequest {
  host: AgentHost<Parts>;
}

export type ApiHandlers<Parts = unknown> = {
  [R in JsonRoute]: (request: ApiRequest<Parts>) => Promise<ApiAnswer<ApiRoutes[R]['out']>>;
};

/** Returns the member behind a request, or throws a one-line error that says how to become a member. */
export function memberOf<Parts>(request: { host: AgentHost<Parts> }): Core & Parts {
  const { member, notice } = request.host;
  if (member) return member;
  if (notice !== null) throw new ApiError('NOT_A_MEMBER', notice);
  throw new ApiError(
    'NOT_A_MEMBER',
    'this host is not a member of a mesh yet: run `shoal init` for the first host, `shoal join INVITE` for others',
  );
}

export interface FreshnessContext {
  firewall: Pick<FirewallCheck, 'known'>;
}

/** Adds to an answer how fresh it is. */
export function withFreshness<T>(
  { host }: { host: AgentHost<FreshnessContext> },
  { warnings: own = [], ...answer }: ApiAnswer<T>,
): ApiEnvelope<T> {
  const { name, member } = host;
  if (!member) return { ...answer, freshness: { host: name, hosts: [], silent: [], warnings: own } };
  const { warnings, ...fresh } = member.loop.read(answerFreshness);
  return { ...answer, freshness: { ...fresh, warnings: [...warnings, ...member.firewall.known(), ...own] } };
}

export const readState = <T>(request: Pick<ApiRequest, 'host'>, query: (state: State) => T): T =>
  memberOf(request).loop.read(query);

/**
 * Runs a command in the core and waits until it is acknowledged. The contract fixes the type of the answer.
 */
export const runAuthorizedCommand = <T>(
  request: Pick<ApiRequest, 'host' | 'caller'>,
  wanted: Command,
): Promise<ApiAnswer<T>> =>
  submitCommand(memberOf(request), { ...wanted, caller: request.caller.name, user: request.caller.user });

/** Answers what `runAuthorizedCommand` would do, and is refused as that would be. */
export async function planCommand(request: Pick<ApiRequest, 'host' | 'caller'>, wanted: PlannedCommand) {
  const command = { ...wanted, user: request.caller.user };
  return { data: orFail(readState(request, (state) => dryRunCommand(state, command))) };
}

/**
 * Returns the command, or throws if it names something that its user may not use. Call this before anything
 * is done for the command (rule A7).
 */
export function authorize<Wanted extends Command>(
  request: Pick<ApiRequest, 'host' | 'caller'>,
  wanted: Wanted,
): Wanted {
  const user = restrictedUser(request.caller.user);
  if (!user) return wanted;
  const meant = readState(request, (state) => withStoredPathsAndModes(state, user, wanted));
  orFail(readState(request, (state) => refuseDeployerCommand(state, user, meant)));
  return meant;
}

export const localApiFor = <Parts>(handlers: ApiHandlers<Parts>, request: ApiRequest<Parts>): LocalApi => ({
  call: async (route, { params = {}, query, body } = {}) =>
    handlers[route]({ ...request, params, query: new URLSearchParams(query), body }),
});
