/** Caddy's own answers, and what it does with a request that no task has answered (rule E21). */

export const staticResponse = (status_code: number | string, body: string, headers: object = {}): object => ({
  handler: 'static_response',
  status_code,
  headers: { 'Content-Type': ['text/plain; charset=utf-8'], 'Cache-Control': ['no-store'], ...headers },
  body,
});

export const UNAVAILABLE_PAGE = staticResponse(
  503,
  'This service is unavailable at the moment. Please try again later.\n',
);

const STATUS = '{http.error.status_code}';
const MESSAGE = '{http.error.message}';

export const subroute = (routes: object[]): object => ({ handler: 'subroute', routes });

export const regexpMatcher = (placeholder: string, pattern: string): object => ({
  vars_regexp: { [placeholder]: { pattern } },
});

const REACHED_NO_TASK = regexpMatcher(MESSAGE, '^dial |no upstreams available');

/** The error routes of a server. Without them, visitors get an empty page. */
export const CADDY_ERROR_ROUTES = [
  { match: [REACHED_NO_TASK, regexpMatcher(STATUS, '503')], handle: [UNAVAILABLE_PAGE] },
  {
    match: [regexpMatcher(STATUS, '50[24]')],
    handle: [staticResponse(STATUS, 'The service did not answer this request.\n')],
  },
  { handle: [{ handler: 'static_response', status_code: STATUS }] },
];

/**
 * The connection to a lost host is silent for over a second, and is then reset (rule L11) or times out. A
 * task that dies of a request closes its connection in the ordinary way, or resets it at once.
 */
const LOST_WITH_HOST = {
  ...regexpMatcher(MESSAGE, 'connection reset|connection timed out|no route to host'),
  method: ['GET'],
  not: [REACHED_NO_TASK, regexpMatcher('{http.reverse_proxy.duration_ms}', '^\\d{1,3}(\\.|$)')],
};

const failing = (status_code: number | string): object => ({ handler: 'error', status_code, error: MESSAGE });

export const RETHROW_HANDLER = failing(STATUS);

/**
 * Wraps a `reverse_proxy`, so that a GET whose host was lost gets one more try. The route `first` may take a
 * request instead.
 */
export const withLostHostRetry = (first: object, proxy: object): object => ({
  handler: 'subroute',
  routes: [first, { handle: [proxy] }],
  errors: {
    routes: [
      { match: [LOST_WITH_HOST], handle: [proxy] },
      // Caddy 2.6 passes on only the status, and not the message.
      { match: [REACHED_NO_TASK], handle: [failing(503)] },
      { handle: [RETHROW_HANDLER] },
    ],
  },
});
