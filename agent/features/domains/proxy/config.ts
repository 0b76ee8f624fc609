/** Translates the core's plan into Caddy's JSON. Caddy asks no CA and stores no key on disk. */

import { isWildcardDomain } from '../../../../protocol/base/formats/route.ts';
import { accessRulesOfRoute } from '../../../../protocol/network/domains/access/sites.ts';
import type { ProxyPlan, ProxyRoute, ProxyVirtualHost } from '../../../../protocol/network/domains/proxy.ts';
import { accessRuleRoutes } from './access.ts';
import { CADDY_ERROR_ROUTES, regexpMatcher, staticResponse, subroute, UNAVAILABLE_PAGE } from './answers.ts';
import { acmeChallengeRoutes } from './challenge.ts';
import { type CaddyContext, type CaddySettings, upstreamHandlers } from './upstream.ts';

/** Every proxy answers this path with its mesh's id, which shows whether an address leads to this mesh. */
export const MESH_ID_PATH = '/.well-known/shoal-mesh';
/**
 * Header of that answer if the request came through a proxy that the mesh does not trust: its address, and
 * the scheme it used.
 */
export const UNTRUSTED_PROXY_HEADER = 'shoal-untrusted-proxy';
/**
 * Every proxy answers this path whatever the request's host name: with 200, or with 503 while its host shuts
 * down.
 */
const HEALTH_PATH = '/.well-known/shoal-health';

/** The part `apps` of Caddy's configuration. */
export function caddyApps(plan: ProxyPlan, given: CaddySettings): object {
  const { sites, trusted, rules, keptHeaders, isShuttingDown } = plan;
  const setting = { ...given, trusted, rules, keptHeaders, isRecent: given.dialect !== '2.6' };
  const sorted = sites.toSorted(
    (a, b) => Number(isWildcardDomain(a.name)) - Number(isWildcardDomain(b.name)),
  );
  const secure = sorted.filter(({ certificate }) => certificate !== null);
  const chains = [...new Map(sites.flatMap(({ certificate: one }) => (one ? [[one.chain, one.key]] : [])))];
  const tagOf = (chain: string | undefined): string[] => [
    `chain${chains.findIndex(([one]) => one === chain)}`,
  ];
  // A CDN may redirect the CA's challenge to HTTPS, so both servers have these routes.
  const wellKnown = [
    {
      match: [{ path: [HEALTH_PATH] }],
      handle: [isShuttingDown ? staticResponse(503, 'shutting down\n') : staticResponse(200, 'ok\n')],
    },
    ...ownRoutes(setting),
    ...acmeChallengeRoutes(plan),
  ];
  // One matcher in front, so that all other requests skip these four routes.
  const own = { match: [{ path: ['/.well-known/*'] }], handle: [{ handler: 'subroute', routes: wellKnown }] };
  const entries = sorted.flatMap((site) => entriesOf(site, sites, setting));
  const plainRoutes = entries.map((entry) => ({
    match: entry.match,
    handle: entry.isPlain ? entry.handle : [withoutTls(entry, setting)],
  }));
  const tlsRoutes = entries.map(({ match, handle, isPlain }) => ({
    match,
    handle: isPlain ? [NOT_FOUND] : handle,
  }));
  const http = serverOf(80, setting, [own, ...plainRoutes]);
  const https = {
    ...serverOf(443, setting, [own, ...tlsRoutes]),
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
 * A domain that is `waiting` for its first certificate gets a placeholder from Caddy's internal CA. Otherwise
 * a CDN could not pass the challenge on by HTTPS.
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

const ownRoutes = ({ mesh, trusted }: CaddyContext): object[] => [
  {
    match: [
      {
        path: [MESH_ID_PATH],
        header: { 'X-Forwarded-For': ['*'] },
        ...(trusted.length > 0 && { not: [{ remote_ip: { ranges: trusted } }] }),
      },
    ],
    handle: [staticResponse(200, mesh, { [UNTRUSTED_PROXY_HEADER]: [`${SENDER} {http.request.scheme}`] })],
  },
  { match: [{ path: [MESH_ID_PATH] }], handle: [staticResponse(200, mesh)] },
];

const redirect = (origin: string): object => ({
  handler: 'static_response',
  status_code: 308,
  headers: { Location: [`${origin}{http.request.uri}`] },
});

const NOT_FOUND = staticResponse(404, 'No service is configured for this domain and path.\n');

/**
 * Caddy allows 16 KiB since 2.11.5, which large sign-in cookies exceed. Its former 1 MiB let visitors use up
 * its memory.
 */
const MAX_HEADER_BYTES = 128 * 1024;
const NO_TIMEOUT = -1;

/** Undoes defaults of Caddy 2.11.5 that would break applications which worked behind an older Caddy. */
function relaxedLimits(keptHeaders: string[]): object {
  return {
    max_header_bytes: MAX_HEADER_BYTES,
    // After a minute Caddy would end a paused download, or a gRPC stream whose client has nothing to send.
    read_idle_timeout: NO_TIMEOUT,
    write_idle_timeout: NO_TIMEOUT,
    // Caddy cannot be told to keep all headers with underscores or dots, so they are listed.
    expected_underscore_headers: keptHeaders.filter((name) => name.includes('_')),
    expected_dot_headers: keptHeaders.filter((name) => name.includes('.')),
  };
}

const serverOf = (
  port: number,
  { trusted, isRecent, dialect, keptHeaders }: CaddyContext,
  routes: object[],
): object => ({
  listen: [`:${port}`],
  // Strict: the client is the last untrusted address of `X-Forwarded-For`, since clients may forge earlier
  // ones.
  ...(trusted.length > 0 &&
    isRecent && { trusted_proxies: { source: 'static', ranges: trusted }, trusted_proxies_strict: 1 }),
  automatic_https: { disable: true },
  ...(isRecent && { logs: {} }),
  ...(dialect === '2.11.5' && relaxedLimits(keptHeaders)),
  routes: [...routes, { handle: [NOT_FOUND] }],
  errors: { routes: CADDY_ERROR_ROUTES },
});

/** Matches requests whose client has used HTTPS with a proxy in front. */
const WAS_HTTPS = { header_regexp: { 'X-Forwarded-Proto': { pattern: '(?i)^(https|wss)\\b' } } };
const UNTRUSTED = staticResponse(
  403,
  `This request came through a proxy at ${SENDER} that terminates TLS and is not trusted: see \`shoal domain set --trusted-proxies\`.\n`,
);

/**
 * Answers for an HTTPS route on port 80. A client that has used HTTPS already would be redirected for ever.
 */
function withoutTls({ handle, hasCertificate }: Entry, { trusted }: CaddyContext): object {
  const served = { match: [{ ...WAS_HTTPS, remote_ip: { ranges: trusted } }], handle };
  const toHttps = hasCertificate
    ? redirect('https://{http.request.host}')
    : staticResponse(503, 'This domain has no certificate yet.\n');
  return subroute([
    ...(trusted.length > 0 ? [served] : []),
    { match: [WAS_HTTPS], handle: [UNTRUSTED] },
    { handle: [toHttps] },
  ]);
}

/**
 * Adds the fields that `requests.ts` counts to a request's log line. Only the answer of a task has `waited`.
 */
const logged = (domain: string): object[] =>
  Object.entries({
    domain,
    method: '{http.request.method}',
    path: '{http.request.uri.path}',
    waited: '{http.reverse_proxy.upstream.latency_ms}',
    upstream: '{http.reverse_proxy.upstream.hostport}',
    location: '{http.response.header.Location}',
  }).map(([key, value]) => ({ handler: 'log_append', key, value }));

/** An entry of the core's list. Both servers match it, and the one with its scheme serves it. */
interface Entry {
  match: object[];
  handle: object[];
  isPlain: boolean;
  hasCertificate: boolean;
}

/**
 * The entries catch every request for the site's name. Otherwise a later site, which lacks its access rules,
 * could serve the request.
 */
function entriesOf(site: ProxyVirtualHost, sites: ProxyVirtualHost[], setting: CaddyContext): Entry[] {
  const host = [site.name, `${site.name}.`];
  const entryOf = (owner: ProxyVirtualHost, path: string, handlers: object[]): Entry => ({
    match: [path === '' ? { host } : { host, path: [path, `${path}/*`] }],
    handle: setting.isRecent ? [...logged(owner.name), ...handlers] : handlers,
    isPlain: owner.isPlain,
    hasCertificate: (site.certificate ?? owner.certificate) !== null,
  });
  const entries = site.routes.map((route) => {
    const owner = sites.find(({ name }) => name === route.wildcard) ?? site;
    return entryOf(owner, route.path, handlersOf(route, setting));
  });
  return site.routes.some(({ path }) => path === '') ? entries : [...entries, entryOf(site, '', [NOT_FOUND])];
}

/**
 * Caddy's `strip_path_prefix` also merges slashes, so it only gets the spellings that have to be cleaned
 * first.
 */
function stripping(path: string): object[] {
  const prefix = `(?i)^${path.replace(/[.+]/g, '\\$&')}`;
  const isLiteral = {
    ...regexpMatcher('{http.request.uri}', `${prefix}([/?]|$)`),
    not: [regexpMatcher('{http.request.uri.path}', '/\\.\\.?(/|$)')],
  };
  const cut = { handler: 'rewrite', path_regexp: [{ find: `${prefix}/?`, replace: '/' }] };
  return [
    { group: 'strip', match: [isLiteral], handle: [cut] },
    { group: 'strip', handle: [{ handler: 'rewrite', strip_path_prefix: path }] },
    { handle: [{ handler: 'headers', request: { set: { 'X-Forwarded-Prefix': [path] } } }] },
  ];
}

/** An operator wants this answer, so it is not counted and raises no alert. */
const STOPPED = [{ handler: 'vars', log_skip: true }, UNAVAILABLE_PAGE];

const TEXT_TYPES = [
  'text/html',
  'text/css',
  'text/javascript',
  'application/javascript',
  'application/json',
  'image/svg+xml',
].flatMap((type) => [type, `${type};*`]);

/**
 * Caddy appends `-gzip` to the ETag of a compressed answer, but removes it only from a single strong
 * `If-None-Match`.
 */
const WITHOUT_SUFFIX = [{ search: '-gzip"', replace: '"' }];
const TASK_ETAGS = {
  handler: 'headers',
  request: { replace: { 'If-Match': WITHOUT_SUFFIX, 'If-None-Match': WITHOUT_SUFFIX } },
};

/**
 * Caddy holds back the headers until the body begins, whatever its type, and these clients wait for the
 * headers.
 */
const STREAMS = [
  { header: { Accept: ['*text/event-stream*'] } },
  { header: { 'Content-Type': ['application/grpc*'] } },
];

/** A partial answer must stay plain, since its offsets count plain bytes. */
const WHOLE_TEXT = { status_code: [200], headers: { 'Content-Type': TEXT_TYPES } };
const ENCODE = { handler: 'encode', encodings: { gzip: {} }, match: WHOLE_TEXT };

/**
 * The routes of Caddy for the proxy option `compress`. Clients decode the same bytes, and their conditions
 * mean the same.
 */
const COMPRESSION_ROUTES = [{ handle: [TASK_ETAGS] }, { match: [{ not: STREAMS }], handle: [ENCODE] }];

function handlersOf(route: ProxyRoute, setting: CaddyContext): object[] {
  const { path, to, options = [] } = route;
  if ('redirect' in to) return [redirect(to.redirect)];
  const routes = [
    ...accessRulesOfRoute(route).flatMap((accessRule) => accessRuleRoutes(accessRule, setting)),
    ...(path !== '' && options.includes('strip-path') ? stripping(path) : []),
    // Caddy 2.6 would give a compressed answer the ETag of the plain one.
    ...(setting.isRecent && options.includes('compress') ? COMPRESSION_ROUTES : []),
  ];
  const last = 'isStopped' in to ? STOPPED : upstreamHandlers(to, setting, path, options);
  return routes.length > 0 ? [subroute(routes), ...last] : last;
}
