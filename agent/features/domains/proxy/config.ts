/** Translates the core's plan into Caddy's JSON. Caddy asks no CA and stores no key on disk. */

import type { Destination, ProxyPlan, Site } from '../../../../protocol/domains/proxy.ts';
import { BACKEND_PORTS } from '../../../../protocol/network/backends.ts';
import { isWildcard } from '../../../../protocol/shared/route.ts';

/** Every proxy answers this path with its mesh's id, which shows whether an address leads to this mesh. */
export const MESH_PATH = '/.well-known/shoal-mesh';
/** Header of that answer if the request came through a proxy that the mesh does not trust: its address, and the scheme it used. */
export const UNTRUSTED_HEADER = 'shoal-untrusted-proxy';
/** Every proxy answers this path with 200, whatever the request's host name. */
const HEALTH_PATH = '/.well-known/shoal-health';

export interface Setting {
  mesh: string;
  /** false for a Caddy before 2.8, which counts no requests, may close WebSockets at a reload, and cannot find the client in `X-Forwarded-For` */
  isRecent: boolean;
}

type Context = Setting & Pick<ProxyPlan, 'trusted'>;

/** The part `apps` of Caddy's configuration. */
export function appsOf({ sites, thumbprint, trusted }: ProxyPlan, given: Setting): object {
  const setting = { ...given, trusted };
  const sorted = sites.toSorted((a, b) => Number(isWildcard(a.name)) - Number(isWildcard(b.name)));
  const secure = sorted.filter(({ certificate }) => certificate !== null);
  const ordered = sites.filter(({ isOrdered }) => isOrdered).map(({ name }) => name);
  const chains = [...new Map(sites.flatMap(({ certificate: one }) => (one ? [[one.chain, one.key]] : [])))];
  const tagOf = (chain: string | undefined): string[] => [
    `chain${chains.findIndex(([one]) => one === chain)}`,
  ];
  // A CDN may redirect the CA's challenge to HTTPS, so both servers have these routes.
  const own = [
    ...ownRoutes(setting),
    ...(thumbprint !== null && ordered.length > 0 ? [challengeRoute(ordered, thumbprint)] : []),
  ];
  const http = serverOf(80, setting, [
    ...own,
    ...sorted.map((site) => siteRoute(site, (site.isPlain ? routesOf : routesWithoutTls)(site, setting))),
  ]);
  const https = {
    ...serverOf(443, setting, [
      ...own,
      ...sorted.map((site) => siteRoute(site, site.isPlain ? [] : routesOf(site, setting))),
    ]),
    tls_connection_policies: [
      ...secure.map(({ name, certificate }) => ({
        match: { sni: [name] },
        certificate_selection: { any_tag: tagOf(certificate?.chain) },
      })),
      {},
    ],
  };
  const load_pem = chains.map(([certificate, key]) => ({ certificate, key, tags: tagOf(certificate) }));
  const waiting = sites.filter((site) => site.isOrdered && site.certificate === null).map(({ name }) => name);
  return { http: { servers: { http, https } }, ...tlsApps(load_pem, waiting) };
}

/**
 * A domain that is `waiting` for its first certificate gets a placeholder from Caddy's internal CA. Otherwise a CDN could
 * not pass the challenge on by HTTPS.
 */
function tlsApps(load_pem: object[], waiting: string[]): object {
  // With OCSP stapling, each new configuration would wait for the CA's servers.
  const tls = { certificates: { load_pem }, disable_ocsp_stapling: true };
  if (waiting.length === 0) return { tls };
  const automation = { policies: [{ subjects: waiting, issuers: [{ module: 'internal' }] }] };
  return {
    tls: { ...tls, certificates: { load_pem, automate: waiting }, automation },
    pki: { certificate_authorities: { local: { install_trust: false } } },
  };
}

const answer = (status_code: number, body: string, headers: object = {}): object => ({
  handler: 'static_response',
  status_code,
  headers: { 'Content-Type': ['text/plain; charset=utf-8'], 'Cache-Control': ['no-store'], ...headers },
  body,
});

const SENDER = '{http.request.remote.host}';

const ownRoutes = ({ mesh, trusted }: Context): object[] => [
  { match: [{ path: [HEALTH_PATH] }], handle: [answer(200, 'ok\n')] },
  {
    match: [
      {
        path: [MESH_PATH],
        header: { 'X-Forwarded-For': ['*'] },
        ...(trusted.length > 0 && { not: [{ remote_ip: { ranges: trusted } }] }),
      },
    ],
    handle: [answer(200, mesh, { [UNTRUSTED_HEADER]: [`${SENDER} {http.request.scheme}`] })],
  },
  { match: [{ path: [MESH_PATH] }], handle: [answer(200, mesh)] },
];

const redirect = (origin: string): object => ({
  handler: 'static_response',
  status_code: 308,
  headers: { Location: [`${origin}{http.request.uri}`] },
});

const NOT_FOUND = { handle: [answer(404, 'No service has this name and path.\n')] };

const serverOf = (port: number, { trusted, isRecent }: Context, routes: object[]): object => ({
  listen: [`:${port}`],
  // Strict: the client is the last untrusted address of `X-Forwarded-For`, since clients may forge earlier ones.
  ...(trusted.length > 0 &&
    isRecent && { trusted_proxies: { source: 'static', ranges: trusted }, trusted_proxies_strict: 1 }),
  automatic_https: { disable: true },
  ...(isRecent && { logs: {} }),
  routes: [...routes, NOT_FOUND],
});

const siteRoute = ({ name }: Site, routes: object[]): object => ({
  match: [{ host: [name] }],
  handle: [{ handler: 'subroute', routes: [...routes, NOT_FOUND] }],
});

/** The answer to a challenge is its token and the account's thumbprint (RFC 8555), so one route answers all challenges. */
const challengeRoute = (host: string[], thumbprint: string): object => ({
  match: [{ host, path_regexp: { name: 'acme', pattern: '^/\\.well-known/acme-challenge/([\\w-]+)$' } }],
  handle: [answer(200, `{http.regexp.acme.1}.${thumbprint}`)],
});

/** Matches requests whose client has used HTTPS with a proxy in front. */
const WAS_HTTPS = { header_regexp: { 'X-Forwarded-Proto': { pattern: '(?i)^(https|wss)\\b' } } };
const UNTRUSTED = answer(
  403,
  `This request came through a proxy at ${SENDER} that ends TLS and is not trusted: see \`shoal domains set --trusted-proxies\`.\n`,
);

/** Routes of an HTTPS domain on port 80. A client that has used HTTPS already would be redirected for ever. */
function routesWithoutTls(site: Site, setting: Context): object[] {
  const served = {
    match: [{ ...WAS_HTTPS, remote_ip: { ranges: setting.trusted } }],
    handle: [{ handler: 'subroute', routes: [...routesOf(site, setting), NOT_FOUND] }],
  };
  return [
    ...(setting.trusted.length > 0 ? [served] : []),
    { match: [WAS_HTTPS], handle: [UNTRUSTED] },
    toHttps(site),
  ];
}

const toHttps = ({ certificate }: Site): object => ({
  handle: [
    certificate
      ? redirect('https://{http.request.host}')
      : answer(503, 'This name has no certificate yet.\n'),
  ],
});

/** gRPC needs HTTP/2 all the way to the task. gRPC-Web has another content type, and does not. */
const GRPC = { header: { 'Content-Type': ['application/grpc', 'application/grpc+*'] } };

/** Adds to the line of a request what `requests.ts` counts. Only the answer of a task has `waited`. */
const logged = (domain: string): object[] =>
  Object.entries({
    domain,
    path: '{http.request.uri.path}',
    waited: '{http.reverse_proxy.upstream.latency_ms}',
  }).map(([key, value]) => ({ handler: 'log_append', key, value }));

const routesOf = (site: Site, setting: Context): object[] => [
  ...(setting.isRecent ? [{ handle: logged(site.name) }] : []),
  ...pathRoutes(site, setting),
];

const pathRoutes = ({ routes }: Site, setting: Context): object[] =>
  routes.flatMap(({ path, to }) => {
    const below = path === '' ? {} : { path: [path, `${path}/*`] };
    if ('redirect' in to) return [{ handle: [redirect(to.redirect)] }];
    return [
      {
        match: [{ ...below, ...GRPC }],
        handle: [proxyTo(upstreamsOf(to, '0'), setting, { versions: ['h2c', '2'] })],
      },
      {
        ...(path !== '' && { match: [below] }),
        handle: [...('prefix' in to ? [SECOND] : []), proxyTo(upstreamsOf(to, '{second}'), setting)],
      },
    ];
  });

/**
 * Sets `{second}` to the last digit of the Unix time. Requests go to another local address each second, so Caddy
 * opens new connections, which the kernel routes to the current tasks. Otherwise Caddy would keep using its
 * connections to a task that is about to stop (rule E5).
 */
const SECOND = {
  handler: 'map',
  source: '{time.now.unix}',
  destinations: ['{second}'],
  mappings: [{ input_regexp: '^\\d*(\\d)$', outputs: ['$1'] }],
};

/** Each port of a backend has its own connection pool, so even a single client's requests are spread over the tasks. */
const upstreamsOf = (to: Exclude<Destination, { redirect: string }>, digit: string): string[] =>
  'prefix' in to ? BACKEND_PORTS.map((port) => `${to.prefix}${digit}:${port}`) : to.endpoints;

/** Tasks get one address and the real host name, as without a proxy in front. CDNs pass on whatever a client writes there. */
function forwarding({ trusted, isRecent }: Context): object {
  if (trusted.length === 0) return {};
  const host = { 'X-Forwarded-Host': ['{http.request.hostport}'] };
  return isRecent
    ? { headers: { request: { set: { ...host, 'X-Forwarded-For': ['{http.vars.client_ip}'] } } } }
    : { headers: { request: { set: host } }, trusted_proxies: trusted };
}

const proxyTo = (upstreams: string[], setting: Context, transport: object = {}): object => ({
  handler: 'reverse_proxy',
  upstreams: upstreams.map((dial) => ({ dial })),
  // A request that reaches no task is retried for as long as the mesh needs to replace a task.
  load_balancing: { selection_policy: { policy: 'round_robin' }, try_duration: '15s', try_interval: '250ms' },
  transport: {
    protocol: 'http',
    dial_timeout: '2s',
    // Close idle connections soon, since a task is stopped only when no proxy is connected to it.
    keep_alive: { idle_timeout: '1s', probe_interval: '5s', max_idle_conns_per_host: 256 },
    ...transport,
  },
  ...forwarding(setting),
  ...(setting.isRecent && { stream_close_delay: '24h' }),
});
