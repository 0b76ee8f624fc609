/** Translates the core's plan into Caddy's JSON. Caddy manages no certificates and stores nothing. */
import { isWildcard } from '../../../protocol/contract/route.ts';
import type { Destination, ProxyPlan, Site } from '../../../protocol/domains/proxy.ts';
import { BACKEND_PORTS } from '../../../protocol/network/backends.ts';

/** Every proxy answers this path over HTTP with its mesh's id, which shows whether an address leads to this mesh. */
export const MESH_PATH = '/.well-known/shoal-mesh';

export interface Setting {
  mesh: string;
  /** this Caddy can keep WebSockets open when it gets a new configuration, as versions from 2.7 on do */
  keepsStreams: boolean;
}

/** The part `apps` of Caddy's configuration. */
export function appsOf({ sites, thumbprint }: ProxyPlan, setting: Setting): object {
  const sorted = sites.toSorted((a, b) => Number(isWildcard(a.name)) - Number(isWildcard(b.name)));
  const secure = sorted.filter(({ certificate }) => certificate !== null);
  const ordered = sites.filter(({ isOrdered }) => isOrdered).map(({ name }) => name);
  const chains = [...new Map(sites.flatMap(({ certificate: one }) => (one ? [[one.chain, one.key]] : [])))];
  const tagOf = (chain: string | undefined): string[] => [
    `chain${chains.findIndex(([one]) => one === chain)}`,
  ];
  const http = serverOf(80, [
    { match: [{ path: [MESH_PATH] }], handle: [answer(200, setting.mesh)] },
    ...(thumbprint !== null && ordered.length > 0 ? [challengeRoute(ordered, thumbprint)] : []),
    ...sorted.map((site) => siteRoute(site, site.isPlain ? routesOf(site, setting) : [toHttps(site)])),
  ]);
  const https = {
    ...serverOf(
      443,
      sorted.map((site) => siteRoute(site, site.isPlain ? [] : routesOf(site, setting))),
    ),
    tls_connection_policies: [
      ...secure.map(({ name, certificate }) => ({
        match: { sni: [name] },
        certificate_selection: { any_tag: tagOf(certificate?.chain) },
      })),
      {},
    ],
  };
  const load_pem = chains.map(([certificate, key]) => ({ certificate, key, tags: tagOf(certificate) }));
  // With OCSP stapling, each new configuration would wait for the CA's servers.
  return {
    http: { servers: { http, https } },
    tls: { certificates: { load_pem }, disable_ocsp_stapling: true },
  };
}

const answer = (status_code: number, body: string): object => ({
  handler: 'static_response',
  status_code,
  headers: { 'Content-Type': ['text/plain; charset=utf-8'] },
  body,
});

const redirect = (origin: string): object => ({
  handler: 'static_response',
  status_code: 308,
  headers: { Location: [`${origin}{http.request.uri}`] },
});

const NOT_FOUND = { handle: [answer(404, 'No service has this name and path.\n')] };

const serverOf = (port: number, routes: object[]): object => ({
  listen: [`:${port}`],
  automatic_https: { disable: true },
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

const toHttps = ({ certificate }: Site): object => ({
  handle: [
    certificate
      ? redirect('https://{http.request.host}')
      : answer(503, 'This name has no certificate yet.\n'),
  ],
});

/** gRPC needs HTTP/2 all the way to the task. gRPC-Web has another content type, and does not. */
const GRPC = { header: { 'Content-Type': ['application/grpc', 'application/grpc+*'] } };

const routesOf = ({ routes }: Site, setting: Setting): object[] =>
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

const proxyTo = (upstreams: string[], { keepsStreams }: Setting, transport: object = {}): object => ({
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
  ...(keepsStreams && { stream_close_delay: '24h' }),
});
