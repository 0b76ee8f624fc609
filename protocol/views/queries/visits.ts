/** Lists what this host tries as a visitor would (rule E24). */

import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { listedAddress, presentHosts } from '../../membership/verdict/view.ts';
import { list } from '../../model/objects/store.ts';
import { access } from '../../model/objects/types/access.ts';
import { serviceNamed } from '../../model/services/find.ts';
import { backendsIn } from '../../network/dns/entries.ts';
import { type Guard, guardsOf } from '../../network/domains/access/guards.ts';
import { ruledRoutes } from '../../network/domains/access/ruled-routes.ts';
import { certificateOf } from '../../network/domains/documents.ts';
import { takesVisitors } from '../../network/domains/entrances.ts';
import { type FormerAddress, formerAddresses } from '../../network/domains/retired.ts';
import { domainsOf } from '../../network/domains/routes.ts';
import { type Ask, MAX_LATE_HOSTS } from '../../network/domains/visits.ts';
import { publicAddressesOf } from '../../network/domains/zones/hosts.ts';
import { recordsOf } from './zones.ts';

const MAX_TRIED = 3;
/** These names belong to nobody's mesh (RFC 2606). */
const OF_EXAMPLES = /(^|\.)example\.(com|net|org)$/;

export interface SignInTarget {
  ask: Ask;
  /** `address:port` of some of its tasks */
  endpoints: string[];
  /** some of the names that it protects */
  names: string[];
  /** a private path for each name that it protects only in part */
  paths?: { name: string; path: string }[];
}

export interface NameTarget {
  name: string;
  hasCertificate: boolean;
}

/** The mesh and the addresses that the visiting host needs in order to interpret an answer. */
export interface Vantage {
  mesh: string;
  /** its own public addresses, as far as it knows them */
  own: string[];
  /** the addresses of the other hosts */
  others: string[];
  former: FormerAddress[];
}

/** The path is empty if the rule has no `only`. */
function placesBehind({ name, service }: Guard): { name: string; path: string }[] {
  if (!service) return [{ name, path: '' }];
  return ruledRoutes([service.spec])
    .filter(({ redirect }) => redirect === null)
    .map(({ name, path, lock }) => ({
      name,
      path: lock?.only?.find((one) => `${one}/`.startsWith(`${path}/`)) ?? '',
    }));
}

export function signInTarget(state: State, ask: Ask, rule: string, more: string[] = []): SignInTarget {
  const service = serviceNamed(state, ask.service);
  const zone = service && state.zone.services.get(service.id);
  const backends = service && zone ? backendsIn(state, service, zone, [ask.port]) : [];
  const endpoints = backends.find(({ port }) => port === ask.port)?.to ?? [];
  const places = guardsOf(state)
    .filter((guard) => guard.rule === rule)
    .flatMap(placesBehind);
  const names = [...new Set([...more, ...places.map(({ name }) => name)])].slice(0, MAX_TRIED);
  const whole = [...more, ...places.filter(({ path }) => path === '').map(({ name }) => name)];
  const paths = places.filter(({ name }) => names.includes(name) && !whole.includes(name));
  return {
    ask,
    endpoints: endpoints.slice(0, MAX_TRIED),
    names,
    ...(paths.length > 0 && { paths }),
  };
}

export const signInTargets = (state: State): SignInTarget[] =>
  list(state, access).flatMap(({ name, value }) => (value?.ask ? signInTarget(state, value.ask, name) : []));

/** A look-up before shoal has written the records of a name would make resolvers remember "no such name". */
export const nameTargets = (state: State): NameTarget[] =>
  domainsOf(state)
    .filter(({ name }) => !OF_EXAMPLES.test(name) && recordsOf(state, name).records?.pointsTo.length !== 0)
    .map(({ name, isPlain }) => ({ name, hasCertificate: !isPlain && certificateOf(state, name) !== null }));

const addressesOf = (state: State, host: HostId): string[] => [
  ...publicAddressesOf(state, host),
  listedAddress(state, host)?.address ?? '',
];

/** An address that did not answer in time. `wasReached`: it has led to this mesh before, as a router or load balancer does. */
export interface Timeout {
  address: string;
  wasReached: boolean;
}

/** Returns the hosts that should have answered, or undefined if an address may lead somewhere else. */
export function hostsBehind(state: State, timeouts: readonly Timeout[]): HostId[] | undefined {
  const proxies = presentHosts(state).filter((host) => takesVisitors(state, host));
  const behind = timeouts.map(({ address, wasReached }) => {
    const owners = proxies.filter((host) => addressesOf(state, host).includes(address));
    return owners.length === 0 && wasReached ? proxies : owners;
  });
  if (behind.some((hosts) => hosts.length === 0)) return undefined;
  return [...new Set(behind.flat())].sort().slice(0, MAX_LATE_HOSTS);
}

export function vantageOf(state: State): Vantage {
  const others = presentHosts(state).filter((host) => host !== state.self);
  return {
    mesh: state.identity.mesh,
    own: publicAddressesOf(state, state.self),
    others: others.flatMap((host) => addressesOf(state, host)),
    former: formerAddresses(state),
  };
}
