/** Lists what this host tries as a visitor would (rule E24). */

import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { displayedAddress, presentHosts } from '../../membership/verdict/view.ts';
import { loadObjects } from '../../model/objects/store.ts';
import { accessRuleType } from '../../model/objects/types/access.ts';
import { serviceNamed } from '../../model/services/find.ts';
import { serviceBackends } from '../../network/dns/entries.ts';
import { allRuleBindings, type RuleBinding } from '../../network/domains/access/guards.ts';
import { routesAndRules } from '../../network/domains/access/ruled-routes.ts';
import { certificateOf } from '../../network/domains/documents.ts';
import { isPublicEntrance } from '../../network/domains/entrances.ts';
import { type FormerAddress, formerAddresses } from '../../network/domains/retired.ts';
import { domainsOf } from '../../network/domains/routes.ts';
import { type AuthService, MAX_TIMED_OUT_HOSTS } from '../../network/domains/visits.ts';
import { publicAddressesOf } from '../../network/domains/zones/hosts.ts';
import { domainRecordsInfo } from './zones.ts';

const MAX_TRIED = 3;
/** These names belong to nobody's mesh (RFC 2606). */
const OF_EXAMPLES = /(^|\.)example\.(com|net|org)$/;

export interface AuthServiceTest {
  ask: AuthService;
  /** `address:port` of some of its tasks */
  endpoints: string[];
  /** some of the names that it protects */
  names: string[];
  /** a private path for each name that it protects only in part */
  paths?: { name: string; path: string }[];
}

export interface DomainToVisit {
  name: string;
  hasCertificate: boolean;
}

/** The mesh and the addresses that the visiting host needs in order to interpret an answer. */
export interface TestVisitVantage {
  mesh: string;
  /** its own public addresses, as far as it knows them */
  own: string[];
  /** the addresses of the other hosts */
  others: string[];
  former: FormerAddress[];
}

/** The path is empty if the rule has no `only`. */
function placesBehind({ name, service }: RuleBinding): { name: string; path: string }[] {
  if (!service) return [{ name, path: '' }];
  return routesAndRules([service.spec])
    .filter(({ redirect }) => redirect === null)
    .map(({ name, path, lock }) => ({
      name,
      path: lock?.only?.find((one) => `${one}/`.startsWith(`${path}/`)) ?? '',
    }));
}

export function authServiceTest(
  state: State,
  ask: AuthService,
  rule: string,
  more: string[] = [],
): AuthServiceTest {
  const service = serviceNamed(state, ask.service);
  const zone = service && state.zone.services.get(service.id);
  const backends = service && zone ? serviceBackends(state, service, zone, [ask.port]) : [];
  const endpoints = backends.find(({ port }) => port === ask.port)?.to ?? [];
  const places = allRuleBindings(state)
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

export const authServiceTests = (state: State): AuthServiceTest[] =>
  loadObjects(state, accessRuleType).flatMap(({ name, value }) =>
    value?.ask ? authServiceTest(state, value.ask, name) : [],
  );

/** A look-up before shoal has written the records of a name would make resolvers remember "no such name". */
export const domainsToTestVisit = (state: State): DomainToVisit[] =>
  domainsOf(state)
    .filter(
      ({ name }) => !OF_EXAMPLES.test(name) && domainRecordsInfo(state, name).records?.pointsTo.length !== 0,
    )
    .map(({ name, isPlain }) => ({ name, hasCertificate: !isPlain && certificateOf(state, name) !== null }));

const addressesOf = (state: State, host: HostId): string[] => [
  ...publicAddressesOf(state, host),
  displayedAddress(state, host)?.address ?? '',
];

/**
 * An address that did not answer in time. `wasReached`: it has led to this mesh before, as a router or load
 * balancer does.
 */
export interface TestVisitTimeout {
  address: string;
  wasReached: boolean;
}

/** Returns the hosts that should have answered, or undefined if an address may lead somewhere else. */
export function hostsBehindTimeouts(
  state: State,
  timeouts: readonly TestVisitTimeout[],
): HostId[] | undefined {
  const proxies = presentHosts(state).filter((host) => isPublicEntrance(state, host));
  const behind = timeouts.map(({ address, wasReached }) => {
    const owners = proxies.filter((host) => addressesOf(state, host).includes(address));
    return owners.length === 0 && wasReached ? proxies : owners;
  });
  if (behind.some((hosts) => hosts.length === 0)) return undefined;
  return [...new Set(behind.flat())].sort().slice(0, MAX_TIMED_OUT_HOSTS);
}

export function testVisitVantage(state: State): TestVisitVantage {
  const others = presentHosts(state).filter((host) => host !== state.self);
  return {
    mesh: state.identity.mesh,
    own: publicAddressesOf(state, state.self),
    others: others.flatMap((host) => addressesOf(state, host)),
    former: formerAddresses(state),
  };
}
