/** Translates the core's plan into Caddy's JSON. Caddy asks no CA and stores no key on disk. */

import { isWildcard } from '../../../../protocol/base/formats/route.ts';
import { accessRulesOfRoute } from '../../../../protocol/network/domains/access/sites.ts';
import type { ProxyPlan, Site, SiteRoute } from '../../../../protocol/network/domains/proxy.ts';
import { accessRuleRoutes } from './access.ts';
import { answer, ERROR_PAGES, UNAVAILABLE } from './answers.ts';
import { type Context, type Setting, upstreamRoutes } from './upstream.ts';

/** Every proxy answers this path with its mesh's id, which shows whether an address leads to this mesh. */
export const MESH_PATH = '/.well-known/shoal-mesh';
/** Header of that answer if the request came through a proxy that the mesh does not trust: its address, and the scheme it used. */
export const UNTRUSTED_HEADER = 'shoal-untrusted-proxy';
/** Every proxy answers this path whatever the request's host name: with 200, or with 503 while its host shuts down. */
const HEALTH_PATH = '/.well-known/shoal-health';

/** The part `apps` of Caddy's configuration. */
export function appsOf(
  { sites, thumbprint, trusted, rules, keptHeaders, isShuttingDown }: ProxyPlan,
  given: Setting,
): object {
  const setting = { ...given, trusted, rules, keptHeaders, isRecent: given.dialect !== '2.6' };
  const sorted = sites.toSorted((a, b) => Number(isWildcard(a.name)) - Number(isWildcard(b.name)));
  const secure = sorted.filter(({ certificate }) => certificate !== null);
  const ordered = sites.filter(({ isOrdered }) => isOrdered).map(({ name }) => name);
  const chains = [...new Map(sites.flatMap(({ certificate: one }) => (one ? [[one.chain, one.key]] : [])))];
  const tagOf = (chain: string | undefined): string[] => [
    `chain${chains.findIndex(([one]) => one === chain)}`,
  ];
  // A CDN may redirect the CA's challenge to HTTPS, so both servers have these routes.
  const wellKnown = [
    {
      match: [{ path: [HEALTH_PATH] }],
      handle: [isShuttingDown ? answer(503, 'shutting down\n') : answer(200, 'ok\n')],
    },
    ...ownRoutes(setting),
    ...(thumbprint !== null && ordered.length > 0 ? [challengeRoute(ordered, thumbprint)] : []),
  ];
  // One matcher in front saves all other requests four.
  const own = { match: [{ path: ['/.well-known/*'] }], handle: [{ handler: 'subroute', routes: wellKnown }] };
  const http = serverOf(80, setting, [
    own,
    ...sorted.map((site) => siteRoute(site, (site.isPlain ? routesOf : routesWithoutTls)(site, setting))),
  ]);
  const https = {
    ...serverOf(443, setting, [
      own,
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

const SENDER = '{http.request.remote.host}';

const ownRoutes = ({ mesh, trusted }: Context): object[] => [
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

const NOT_FOUND = { handle: [answer(404, 'No service is configured for this domain and path.\n')] };

/** Caddy allows 16 KiB since 2.11.5, which large sign-in cookies exceed. Its former 1 MiB let visitors use up its memory. */
const MAX_HEADER_BYTES = 128 * 1024;
const NO_TIMEOUT = -1;

/** Undoes defaults of Caddy 2.11.5 that would break applications which worked behind an older Caddy. */
function relaxedLimits(keptHeaders: string[]): object {
  return {
    max_header_bytes: MAX_HEADER_BYTES,
    // After a minute Caddy would end a paused download, or a gRPC stream whose client has nothing to send.
    read_idle_timeout: NO_TIMEOUT,
    write_idle_timeout: NO_TIMEOUT,
    // Caddy has no way to keep all such headers.
    expected_underscore_headers: keptHeaders.filter((name) => name.includes('_')),
    expected_dot_headers: keptHeaders.filter((name) => name.includes('.')),
  };
}

const serverOf = (
  port: number,
  { trusted, isRecent, dialect, keptHeaders }: Context,
  routes: object[],
): object => ({
  listen: [`:${port}`],
  // Strict: the client is the last untrusted address of `X-Forwarded-For`, since clients may forge earlier ones.
  ...(trusted.length > 0 &&
    isRecent && { trusted_proxies: { source: 'static', ranges: trusted }, trusted_proxies_strict: 1 }),
  automatic_https: { disable: true },
  ...(isRecent && { logs: {} }),
  ...(dialect === '2.11.5' && relaxedLimits(keptHeaders)),
  routes: [...routes, NOT_FOUND],
  errors: { routes: ERROR_PAGES },
});

const siteRoute = ({ name }: Site, routes: object[]): object => ({
  match: [{ host: [name, `${name}.`] }],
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
  `This request came through a proxy at ${SENDER} that terminates TLS and is not trusted: see \`shoal domain set --trusted-proxies\`.\n`,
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
      : answer(503, 'This domain has no certificate yet.\n'),
  ],
});

/** Adds to the line of a request what `requests.ts` counts. Only the answer of a task has `waited`. */
const logged = (domain: string): object[] =>
  Object.entries({
    domain,
    method: '{http.request.method}',
    path: '{http.request.uri.path}',
    waited: '{http.reverse_proxy.upstream.latency_ms}',
  }).map(([key, value]) => ({ handler: 'log_append', key, value }));

const routesOf = (site: Site, setting: Context): object[] => [
  ...(setting.isRecent ? [{ handle: logged(site.name) }] : []),
  ...site.routes.flatMap((route) => pathRoutes(site.name, route, setting)),
];

const stripping = (path: string): object => ({
  handle: [
    { handler: 'rewrite', strip_path_prefix: path },
    { handler: 'headers', request: { set: { 'X-Forwarded-Prefix': [path] } } },
  ],
});

/** An operator wants this answer, so it is not counted and raises no alert. */
const STOPPED = { handle: [{ handler: 'vars', log_skip: true }, UNAVAILABLE] };

function pathRoutes(domain: string, route: SiteRoute, setting: Context): object[] {
  const { path, to, options = [] } = route;
  if ('redirect' in to) return [{ handle: [redirect(to.redirect)] }];
  const routes = [
    ...accessRulesOfRoute(route).flatMap((accessRule) => accessRuleRoutes(accessRule, setting)),
    ...(path !== '' && options.includes('strip-path') ? [stripping(path)] : []),
    ...('isStopped' in to ? [STOPPED] : upstreamRoutes(to, setting, { domain, path }, options)),
  ];
  if (path === '') return routes;
  return [{ match: [{ path: [path, `${path}/*`] }], handle: [{ handler: 'subroute', routes }] }];
}
