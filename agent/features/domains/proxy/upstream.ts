/** The handlers of Caddy that pass a request on to tasks. */

import type { ProxyOption } from '../../../../protocol/base/formats/access.ts';
import { hash32 } from '../../../../protocol/base/random.ts';
import type { ProxyPlan, ProxyUpstreams } from '../../../../protocol/network/domains/proxy.ts';
import { BACKEND_PORTS, GRPC_BACKEND_PORTS } from '../../../../protocol/network/overlay/backends.ts';
import { CADDY_MOUNT, CONSOLE_SOCKET } from './admin.ts';
import { withLostHostRetry } from './answers.ts';
import type { CaddyDialect } from './dialect.ts';

export interface CaddySettings {
  mesh: string;
  dialect: CaddyDialect;
}

export interface CaddyContext extends CaddySettings, Pick<ProxyPlan, 'trusted' | 'rules' | 'keptHeaders'> {
  /**
   * false for a Caddy before 2.8, which counts no requests, may close WebSockets at a reload, and cannot find
   * the client in `X-Forwarded-For`
   */
  isRecent: boolean;
}

/** gRPC needs HTTP/2 all the way to the task. gRPC-Web has another content type, and does not. */
const GRPC = { header: { 'Content-Type': ['application/grpc', 'application/grpc+*'] } };

/**
 * Sets `{second}` to the last digit of the Unix time. Requests go to another local address each second, so
 * Caddy opens new connections, which the kernel routes to the current tasks. Otherwise Caddy would keep using
 * its connections to a task that is about to stop (rule E5). The addresses repeat every ten seconds, so a
 * connection whose request ends after a multiple of that may be reused, and bring a few more requests to an
 * unhealthy task.
 */
export const CLOCK_DIGIT_HANDLER = {
  handler: 'map',
  source: '{time.now.unix}',
  destinations: ['{second}'],
  mappings: [{ input_regexp: '^\\d*(\\d)$', outputs: ['$1'] }],
};

type Upstream = ProxyUpstreams | { isConsole: true };

/**
 * Each port of a backend has its own connection pool, so even a single client's requests are spread over the
 * tasks.
 */
export function dialsOf(to: Upstream, isGrpc: boolean): string[] {
  // A stream outlasts the change of addresses, so gRPC keeps one, and the kernel ends its connections instead
  // (rule E26).
  const digit = isGrpc ? '0' : '{second}';
  const ports = isGrpc ? GRPC_BACKEND_PORTS : BACKEND_PORTS;
  if ('isConsole' in to) return [`unix/${CADDY_MOUNT}/${CONSOLE_SOCKET}`];
  if ('slots' in to) return to.slots.map((prefix) => `${prefix}${digit}:${ports[0]}`);
  return 'prefix' in to ? ports.map((port) => `${to.prefix}${digit}:${port}`) : to.endpoints;
}

/**
 * Caddy repeats a dropped GET on each idle connection of its pool. A backend therefore has many pools with
 * one idle connection each (rule E21). The other kinds of upstream have a single pool for each task.
 */
const idlePerPool = (to: Upstream): number => ('prefix' in to && !('slots' in to) ? 1 : 256);

/**
 * Tasks get one address and the real host name, as without a proxy in front. CDNs pass on whatever a client
 * writes there.
 */
const forwarded = ({ trusted, isRecent }: CaddyContext): object =>
  trusted.length === 0
    ? {}
    : {
        'X-Forwarded-Host': ['{http.request.hostport}'],
        ...(isRecent && { 'X-Forwarded-For': ['{http.vars.client_ip}'] }),
      };

const visitorAddress = ({ isRecent }: CaddyContext): string =>
  isRecent ? '{http.vars.client_ip}' : '{http.request.remote.host}';

interface More {
  isGrpc?: boolean;
  headers?: object;
  transport?: object;
  /** the name of the cookie that keeps a visitor with one upstream */
  cookie?: string | undefined;
}

export const reverseProxyHandler = (
  to: Upstream,
  setting: CaddyContext,
  { isGrpc = false, headers, transport, cookie }: More,
): object => ({
  handler: 'reverse_proxy',
  upstreams: dialsOf(to, isGrpc).map((dial) => ({ dial })),
  // A request that reaches no task is retried for as long as the mesh needs to replace a task.
  load_balancing: {
    selection_policy: cookie ? { policy: 'cookie', name: cookie } : { policy: 'round_robin' },
    try_duration: '15s',
    try_interval: '250ms',
    // This matches nothing. By default, Caddy would also repeat a GET that a task has received, and may have
    // died of.
    retry_match: [{ not: [{}] }],
  },
  transport: {
    protocol: 'http',
    dial_timeout: '2s',
    // Close idle connections soon, since a task is stopped only when no proxy is connected to it.
    keep_alive: { idle_timeout: '1s', probe_interval: '5s', max_idle_conns_per_host: idlePerPool(to) },
    ...transport,
  },
  headers: {
    request: { set: { 'X-Real-IP': [visitorAddress(setting)], ...forwarded(setting), ...headers } },
  },
  ...(setting.isRecent
    ? { stream_close_delay: '24h' }
    : setting.trusted.length > 0 && { trusted_proxies: setting.trusted }),
});

export function upstreamHandlers(
  to: Upstream,
  setting: CaddyContext,
  path: string,
  options: ProxyOption[],
): object[] {
  const isTls = options.includes('https-task');
  // A task is known by its address, so it may have made its certificate itself.
  const tls = { insecure_skip_verify: true, server_name: '{http.request.host}' };
  // With HTTP/2, one long answer would keep a connection open for new requests, also to an unhealthy task.
  const transport = isTls ? { tls, versions: ['1.1'] } : {};
  const more = {
    transport,
    headers: isTls ? { Host: ['{http.request.hostport}'] } : {},
    cookie: options.includes('sticky') ? `shoal_${hash32(path).toString(36)}` : undefined,
  };
  const grpc = { ...more, isGrpc: true, transport: { ...transport, versions: isTls ? ['2'] : ['h2c', '2'] } };
  const grpcRoute = { match: [GRPC], handle: [reverseProxyHandler(to, setting, grpc)] };
  return [CLOCK_DIGIT_HANDLER, withLostHostRetry(grpcRoute, reverseProxyHandler(to, setting, more))];
}
