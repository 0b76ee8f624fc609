/**
 * The routes of this agent as an operation sees them: the request that began it, and the routes that it may
 * call in turn.
 */
import type { ApiRoutes } from '../../../protocol/base/contract/api.ts';
import type { Caller } from '../../../protocol/base/contract/rights.ts';
import type { JsonRoute } from '../../../protocol/base/contract/routes.ts';
import type { ApiAnswer } from '../../loop/core.ts';

export const MAX_BODY_BYTES = 4 * 1024 * 1024;

export interface RouteRequest {
  params: Record<string, string>;
  query: URLSearchParams;
  /** parsed JSON, untrusted; undefined without a body */
  body: unknown;
  caller: Caller;
}

interface Input<R extends JsonRoute> {
  params?: Record<string, string>;
  query?: Record<string, string>;
  body?: ApiRoutes[R] extends { body: infer Body } ? Body : never;
}

/** Calls routes in the name of the operation's caller, with the checks that every client gets. */
export interface LocalApi {
  /** Throws ApiError if the route refuses. */
  call<R extends JsonRoute>(route: R, input?: Input<R>): Promise<ApiAnswer<ApiRoutes[R]['out']>>;
}
