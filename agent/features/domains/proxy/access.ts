/** Translates an access rule into Caddy's handlers, so that it holds while the agent is away (rule E19). */

import {
  type AccessRule,
  OPEN_PATH_SEGMENT,
  ruleScopePattern,
} from '../../../../protocol/base/formats/access.ts';
import type { AppliedAccessRule } from '../../../../protocol/network/domains/access/sites.ts';
import type { ProxyAccessRule } from '../../../../protocol/network/domains/proxy.ts';
import { authHostHeader } from '../../../../protocol/network/domains/visits.ts';
import { staticResponse } from './answers.ts';
import { type CaddyContext, CLOCK_DIGIT_HANDLER, reverseProxyHandler } from './upstream.ts';

const CLOSED = { handle: [staticResponse(503, 'This host cannot apply the access rule for this domain.\n')] };

export function accessRuleRoutes(applied: AppliedAccessRule, setting: CaddyContext): object[] {
  const rule = setting.rules.get(applied.rule);
  const isBehindProxy = setting.trusted.length > 0;
  if (!rule || (rule.allow.length > 0 && isBehindProxy && !setting.isRecent)) return [CLOSED];
  const stranger = { not: [{ [isBehindProxy ? 'client_ip' : 'remote_ip']: { ranges: rule.allow } }] };
  const routes = [
    ...(rule.allow.length > 0
      ? [
          {
            match: [stranger],
            handle: [staticResponse(403, 'Access to this domain is not allowed from your address.\n')],
          },
        ]
      : []),
    { handle: [...passwords(rule), ...asking(rule, setting)] },
  ];
  // PHP and others read `Remote_User` and `Remote.User` as `Remote-User`.
  const forged = { handler: 'headers', request: { delete: [...rule.headers, '*_*', '*.*'] } };
  const isWhole = !applied.only && applied.except.length === 0;
  return [
    ...(rule.headers.length > 0 ? [{ handle: [forged] }] : []),
    ...(isWhole || setting.isRecent ? [] : [{ handle: [PLACEHOLDERS_AS_VARIABLES] }]),
    {
      ...(!isWhole && { match: [applied, applied.also ?? []].flat().flatMap(privatePaths) }),
      handle: [{ handler: 'subroute', routes }],
    },
  ];
}

/** `vars_regexp` of Caddy 2.6 reads no placeholders, so it gets variables with the same names. */
const PLACEHOLDERS_AS_VARIABLES = {
  handler: 'vars',
  '\\{http.request.uri\\}': '{http.request.uri}',
  '\\{http.request.uri.path\\}': '{http.request.uri.path}',
};

/** Applications read these decoded paths in different ways, so any of them may lead to a private path. */
const AMBIGUOUS = [
  '^(?:[^/]|$)',
  '//',
  String.raw`/\.[. ]*(?:/|$)`,
  String.raw`[\\;\x00-\x1f\x7f]`,
  String.raw`%(?:u|[\da-f])[\da-f]`,
];

/**
 * Some versions of Caddy expand placeholders in the text that they compare, and would read `/{/../admin/}` as
 * `/`.
 */
const HAS_BRACE = { vars_regexp: { '{http.request.uri}': { pattern: '(?i)^[^?]*%7B' } } };

/**
 * A request needs the rule if it meets one of these matchers. Caddy's own path matchers would clean the path
 * first.
 */
function privatePaths({ only, except }: AccessRule): object[] {
  const unlessOpen = except.length > 0 ? { not: [openPaths(except)] } : {};
  if (!only) return [unlessOpen];
  const pattern = `(?i)${[ruleScopePattern(only), ...AMBIGUOUS].join('|')}`;
  return [HAS_BRACE, { ...unlessOpen, vars_regexp: { '{http.request.uri.path}': { pattern } } }];
}

/** Compares the path as it was sent. Caddy's own matchers decode and shorten it first. */
function openPaths(paths: string[]): object {
  const patterns = paths.map((path) =>
    path.replace(/[.+]/g, '\\$&').replace('/*', () => `(?:${OPEN_PATH_SEGMENT})*/?`),
  );
  return { vars_regexp: { '{http.request.uri}': { pattern: `^(?:${patterns.join('|')})(?:\\?|$)` } } };
}

function passwords({ users }: ProxyAccessRule): object[] {
  const accounts = users.map(({ name, hash }) => ({ username: name, password: hash }));
  // Without the cache each request would cost a bcrypt.
  const http_basic = { accounts, hash: { algorithm: 'bcrypt' }, hash_cache: {} };
  return users.length === 0
    ? []
    : [
        { handler: 'authentication', providers: { http_basic } },
        { handler: 'headers', request: { delete: ['Authorization'] } },
      ];
}

function asking({ ask, asked, headers: names }: ProxyAccessRule, setting: CaddyContext): object[] {
  if (!ask || !asked) return [];
  // Caddy 2.6 would set a header that the answer lacks to the placeholder's own text, while a variable stays
  // empty.
  const copies = names.flatMap((name) => {
    const known = name.toLowerCase().replace(/(^|-)./g, (one) => one.toUpperCase());
    const set = { handler: 'headers', request: { set: { [name]: ['{http.vars.asked}'] } } };
    return [
      { handle: [{ handler: 'vars', asked: `{http.reverse_proxy.header.${known}}` }] },
      { match: [{ not: [{ vars: { asked: [''] } }] }], handle: [set] },
    ];
  });
  const headers = {
    'X-Forwarded-Method': ['{http.request.method}'],
    'X-Forwarded-Uri': ['{http.request.uri}'],
    // oauth2-proxy reads these only if `X-Forwarded-Host` is another name.
    Host: [authHostHeader(ask)],
    Upgrade: [''],
  };
  // After a 2xx these routes write no answer, so the request goes on.
  const handle_response = [
    { match: { status_code: [2] }, routes: [{ handle: [{ handler: 'vars' }] }, ...copies] },
  ];
  return [
    CLOCK_DIGIT_HANDLER,
    {
      ...reverseProxyHandler(asked, setting, { headers }),
      rewrite: { method: 'GET', uri: `${ask.path || '/'}?` },
      handle_response,
    },
  ];
}
