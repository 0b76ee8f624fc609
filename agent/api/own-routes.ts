/** Lets an operation use the routes of this agent in the name of its caller, with the checks that every client gets. */
import type { Routes } from '../../protocol/contract/api.ts';
import type { Answer, Handlers, Request, Route } from '../requests/handler.ts';

interface Input<R extends Route> {
  params?: Record<string, string>;
  query?: Record<string, string>;
  body?: Routes[R] extends { body: infer Body } ? Body : never;
}

export interface OwnRoutes {
  /** Throws ApiError if the route refuses. */
  call<R extends Route>(route: R, input?: Input<R>): Promise<Answer<Routes[R]['out']>>;
}

export const ownRoutes = (handlers: Handlers, request: Request): OwnRoutes => ({
  call: async (route, { params = {}, query, body } = {}) =>
    handlers[route]({ ...request, params, query: new URLSearchParams(query), body }),
});
