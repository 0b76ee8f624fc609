/** Reads, compares and prints grants (rule A10). */
import type { Grant, GrantKind } from '../contract/users.ts';
import { shellQuote } from '../text/shell-word.ts';
import { ruleUnlessPublic } from './access.ts';
import { STORED_FILE_NAME_PATTERN } from './files.ts';
import { isPortText, readDomainRoutes, routeText } from './route.ts';

/** Stands for the number of a port that the engine chooses. */
export const AUTO_PORT = 'auto';

const PORT = /^(?:(?:\[[\da-f:.]+\]|\d{1,3}(?:\.\d{1,3}){3}):)?(\w+)(?:\/(?:tcp|udp|sctp))?$/i;
const VOLUME = /^[\w{][\w.{} -]*(?:\/[^:\p{Cc}]+)?(?::ro)?$/u;

const EXAMPLES: Record<GrantKind, string> = {
  port: '8080, 53/udp or 127.0.0.1:8080, without the port of the container',
  domain: 'shop.example.com or shop.example.com/api',
  secret: 'mail_key',
  config: 'nginx.conf',
  network: 'proxy',
  volume: 'media or media:ro; for a folder, use `shoal user add` with --mount',
};

function cleanName({ kind, name }: Grant): string | null {
  if (kind === 'port') {
    const [, number = ''] = PORT.exec(name) ?? [];
    return isPortText(number) || number === AUTO_PORT ? name.toLowerCase().replace(/\/tcp$/, '') : null;
  }
  if (kind !== 'domain')
    return (kind === 'volume' ? VOLUME : STORED_FILE_NAME_PATTERN).test(name) ? name : null;
  const routes = readDomainRoutes(name);
  const [route, ...more] = 'why' in routes ? [] : routes;
  return route && more.length === 0 ? routeText({ ...route, port: null, redirect: null }) : null;
}

/** Converts a grant that an admin has typed into its stored form. */
export function normalizeGrant(typed: Grant): Grant | { why: string } {
  const { kind } = typed;
  const name = cleanName(typed);
  return name === null ? { why: `--${kind} ${typed.name}: write it like ${EXAMPLES[kind]}` } : { kind, name };
}

/** Returns the name without the address of a port, the scheme of a domain, or the limits of a volume. */
export function bareGrantName({ kind, name }: Grant): string {
  if (kind === 'port') return name.replace(/^.*:/, '');
  if (kind === 'domain') return name.replace('http://', '').toLowerCase();
  return kind === 'volume' ? name.replace(/[/:].*/s, '') : name;
}

/** Returns a key that is equal for all grants of one port, domain, volume, network or file. */
export const grantSubject = (grant: Grant): string => `${grant.kind} ${bareGrantName(grant)}`;

export const grantText = ({ kind, name }: Grant): string => `the ${kind} ${name}`;

/** Keeps the last one of equal grants. */
export const uniqueGrants = <One extends Grant>(all: readonly One[]): One[] => [
  ...new Map(all.map((one) => [grantText(one), one])).values(),
];

/** True for the grants that only one stack can have. */
export const isExclusiveGrant = ({ kind }: Grant): boolean => kind === 'port' || kind === 'domain';

/** True if this text of `shoal.access` leaves a domain or some of its paths open. */
export const leavesPathsOpen = (access: string | undefined): boolean =>
  access !== undefined &&
  (ruleUnlessPublic(access) === undefined || /[\s,](?:except|only)[\s,]/.test(access));

export function grantCovers(held: Grant, needed: Grant): boolean {
  if (held.kind !== needed.kind) return false;
  if (held.kind === 'domain') {
    const isFree = ruleUnlessPublic(held.access) === undefined && !leavesPathsOpen(needed.access);
    return held.name === needed.name && (isFree || held.access === needed.access);
  }
  const base = bareGrantName(needed);
  const readOnly = needed.name.endsWith(':ro') ? [`${base}:ro`, needed.name.replace(/:ro$/, '')] : [];
  return [needed.name, base, ...readOnly].includes(held.name);
}

export function grantArgs(verb: 'grant' | 'revoke', stack: string, grants: readonly Grant[]): string[] {
  const flags = uniqueGrants(grants).flatMap(({ kind, name }) => [`--${kind}`, name]);
  return ['shoal', 'stack', verb, stack, ...flags];
}

export const grantCommand = (verb: 'grant' | 'revoke', stack: string, grants: readonly Grant[]): string =>
  `\`${grantArgs(verb, stack, grants).map(shellQuote).join(' ')}\``;
