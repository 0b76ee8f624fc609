/** The certificate authorities and the proxy image that shoal knows, and the faults of domains as lines. */

import type { AccessRuleSubject } from '../contract/access.ts';
import type { KnownDomain } from '../contract/state.ts';

/** Directories of the certificate authorities that have a short name. */
export const ACME_DIRECTORIES = {
  letsencrypt: 'https://acme-v02.api.letsencrypt.org/directory',
  staging: 'https://acme-staging-v02.api.letsencrypt.org/directory',
} as const;

/** A mesh runs this Caddy, unless an operator has named an image (rule E9). */
export const DEFAULT_CADDY_VERSION = '2.11.9';
export const DEFAULT_PROXY_IMAGE = `caddy:${DEFAULT_CADDY_VERSION}`;

/** Releases up to 0.8 have stored their default as if an operator had named it. */
export const STORED_DEFAULT_PROXY_IMAGES = ['caddy:2.11.3', 'caddy:2.11.9'];

/** Returns one line for each fault, prefixed with all names that have this fault. */
export function domainFaultLines(all: readonly { name: string; faults: readonly string[] }[]): string[] {
  const found = all.flatMap(({ name, faults }) => faults.map((fault) => ({ name, fault })));
  return [...Map.groupBy(found, ({ fault }) => fault)].map(
    ([fault, owners]) =>
      `${owners
        .map(({ name }) => name)
        .sort()
        .join(', ')}: ${fault}`,
  );
}

export const unconfirmedRuleMessage = ({
  name,
  unconfirmed,
}: Pick<AccessRuleSubject, 'name' | 'unconfirmed'>): string =>
  `the access rule of ${name} has not been confirmed by ${unconfirmed.map(({ host, state }) => `${host} (${state})`).join(', ')}`;

export const NO_ROUTE_PORT = -1;

/** The rows of a domain in a table. A user's wildcard has no route, and gets a row with `NO_ROUTE_PORT`. */
export const domainTableRoutes = ({ routes }: Pick<KnownDomain, 'routes'>): KnownDomain['routes'] =>
  routes.length > 0
    ? routes.toReversed()
    : [{ path: '', service: '', port: NO_ROUTE_PORT, redirect: null, tasks: 0, access: '' }];
