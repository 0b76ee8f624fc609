/**
 * Asks a container as a visitor would through the proxy. Checks, front pages and `shoal doctor` all use this
 * (rules C31, E24).
 */

import { once } from 'node:events';
import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import {
  type FrontPageResponse,
  MAX_FRONT_PAGE_URL_LENGTH,
  NO_HTTP_STATUS,
} from '../../../protocol/base/formats/probed.ts';
import { routeFor } from '../../../protocol/network/domains/routes.ts';
import type { VisitorRequest } from '../../../protocol/views/queries/front-pages.ts';
import { errorText } from '../../base/system/error-text.ts';
import { MAX_TIMER_MS } from '../../base/waiting.ts';

export const FAKE_DOMAIN = 'any-name.invalid';
export const FAKE_VISITOR_IP = '192.0.2.1';
/** Browsers give up at the same number. */
const MAX_REDIRECTS = 20;
const REDIRECTS = [301, 302, 303, 307, 308];
const MAX_BYTES = 1_000_000;
/** Accepts what the proxy accepts from a task. */
const LENIENT = { insecureHTTPParser: true, maxHeaderSize: MAX_BYTES, rejectUnauthorized: false };

export interface HttpProbeAnswer extends FrontPageResponse {
  /** why there is no answer */
  error?: string;
  isTimedOut?: boolean;
}

type Cookies = Map<string, string>;

/**
 * Follows redirects for as long as the proxy would pass them to the same route. `endpoint` is `address:port`.
 */
export async function probeHttp(
  endpoint: string,
  target: VisitorRequest,
  ms: number,
): Promise<HttpProbeAnswer> {
  const signal = AbortSignal.timeout(Math.min(Math.ceil(ms), MAX_TIMER_MS));
  const cookies: Cookies = new Map();
  let to: string | undefined;
  try {
    for (let asked = target, redirects = 0; ; redirects++) {
      const { statusCode: status = NO_HTTP_STATUS, headers } = await get(endpoint, asked, cookies, signal);
      const location =
        REDIRECTS.includes(status) && headers.location && URL.parse(headers.location, asked.url);
      if (!location) return { status, to, flaw: undefined };
      to = `${location.protocol}//${location.host}${location.pathname}`.slice(0, MAX_FRONT_PAGE_URL_LENGTH);
      const next = redirected(asked, location);
      if (!next) return { status, to, flaw: undefined };
      if (redirects === MAX_REDIRECTS) return { status, to, flaw: 'loop' };
      keepCookies(cookies, headers['set-cookie']);
      asked = next;
    }
  } catch (thrown) {
    const error = signal.aborted ? `no answer within ${ms / 1000} s` : errorText(thrown);
    return { status: NO_HTTP_STATUS, to, flaw: undefined, error, isTimedOut: signal.aborted };
  }
}

/**
 * Returns null if the address belongs to another name or route. The proxy leads from HTTP to HTTPS, but not
 * back.
 */
function redirected(
  target: VisitorRequest,
  { protocol, host, pathname, search }: URL,
): VisitorRequest | null {
  const { name, route, routes = [] } = target;
  const own = new URL(target.url);
  if (!route || host !== name || ![own.protocol, 'http:'].includes(protocol)) return null;
  if (routeFor(routes, name, pathname)?.path !== route.path) return null;
  const path = pathname.slice(route.stripped.length) || '/';
  return { ...target, url: `${own.origin}${pathname}${search}`, path: `${path}${search}` };
}

function keepCookies(cookies: Cookies, lines: string[] = []): void {
  for (const line of lines) {
    const [pair = ''] = line.split(';');
    const [name = ''] = pair.split('=');
    const maxAge = /;\s*max-age=(-?\d+)/i.exec(line)?.[1];
    const expires = Date.parse(/;\s*expires=([^;]+)/i.exec(line)?.[1] ?? '');
    if (maxAge ? Number(maxAge) <= 0 : expires <= Date.now()) cookies.delete(name);
    else cookies.set(name, pair);
  }
}

function headersOf({ url, name, route }: VisitorRequest, cookies: Cookies): Record<string, string> {
  const headers: Record<string, string> = { host: name, 'user-agent': 'shoal-check' };
  if (!route) return headers;
  headers['accept'] = '*/*';
  headers['x-forwarded-host'] = name;
  headers['x-forwarded-proto'] = new URL(url).protocol.slice(0, -1);
  headers['x-forwarded-for'] = FAKE_VISITOR_IP;
  headers['x-real-ip'] = FAKE_VISITOR_IP;
  if (route.stripped) headers['x-forwarded-prefix'] = route.stripped;
  if (cookies.size > 0) headers['cookie'] = [...cookies.values()].join('; ');
  return headers;
}

async function get(endpoint: string, target: VisitorRequest, cookies: Cookies, signal: AbortSignal) {
  const [host, port] = endpoint.split(':');
  const options = { ...LENIENT, host, port, path: target.path, headers: headersOf(target, cookies) };
  const request = (target.route?.isTls ? https : http).get({ ...options, agent: false, signal });
  request.on('error', () => undefined);
  const answer: IncomingMessage = (await once(request, 'response', { signal }))[0];
  // The body is read in the background, so that the server logs no broken connection, and a stream delays
  // nothing.
  let bytes = 0;
  answer.on('error', () => undefined);
  answer.on('data', ({ length }: Buffer) => {
    bytes += length;
    if (bytes > MAX_BYTES) answer.destroy();
  });
  return answer;
}
