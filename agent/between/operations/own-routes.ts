/** The routes of this agent as an operation sees them: the request that began it, and the routes that it may call in turn. */
import type { Routes } from '../../../protocol/base/contract/api.ts';
import type { Caller } from '../../../protocol/base/contract/rights.ts';
import type { Route } from '../../../protocol/base/contract/routes.ts';
import type { Answer } from '../../loop/core.ts';

export const MAX_BODY_BYTES = 4 * 1024 * 1024;

export interface RouteRequest {
  params: Record<string, string>;
  query: URLSearchParams;
  /** parsed JSON, untrusted; undefined without a body */
  body: unknown;
  caller: Caller;
}

interface Input<R extends Route> {
  params?: Record<string, string>;
  query?: Record<string, string>;
  body?: Routes[R] extends { body: infer Body } ? Body : never;
}

/** Calls routes in the name of the operation's caller, with the checks that every client gets. */
export interface OwnRoutes {
  /** Throws ApiError if the route refuses. */
  call<R extends Route>(route: R, input?: Input<R>): Promise<Answer<Routes[R]['out']>>;
}
