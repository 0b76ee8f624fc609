/**
 * Lists what a specification uses that is not its stack's own: ports, domains, and the volumes, networks and
 * files of others (rule A8).
 */

import type { User } from '../../base/contract/rights.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { Grant } from '../../base/contract/users.ts';
import { accessRuleText, serviceOrTaskLabel } from '../../base/formats/access.ts';
import { bareGrantName, grantText, leavesPathsOpen } from '../../base/formats/grants.ts';
import { DOMAIN_ACCESS_LABEL, EXTERNAL_VOLUMES_LABEL } from '../../base/formats/labels.ts';
import { isWildcardDomain } from '../../base/formats/route.ts';
import type { State } from '../../base/state.ts';
import { fileUses } from '../../model/files/uses.ts';
import { type FileVersion, fileVersionsOf } from '../../model/objects/files/versions.ts';
import { loadObject } from '../../model/objects/store.ts';
import { networkType } from '../../model/objects/types/network.ts';
import { stackVolumesAndExpiryType } from '../../model/objects/types/stack-volumes.ts';
import { aliasesOf, networksOf } from '../../model/services/attachments.ts';
import { specWithDeferredAddresses } from '../../model/services/deferred.ts';
import { containerJoins } from '../../model/services/options/joins.ts';
import { currentAndNextSpecs, declaredDependencies } from '../../model/services/parts.ts';
import { isOneOff, type Service } from '../../model/services/read.ts';
import { routesOf } from '../../model/services/routes.ts';
import { isNewVolume } from '../../model/volumes/fresh.ts';
import { isVolumeOfSource, replicaVolumeName } from '../../model/volumes/of-slot.ts';
import type { VolumeFindings } from '../../model/volumes/search.ts';
import { domainCovers, hasDomainRule } from '../../network/domains/access/names.ts';
import { consoleRoute } from '../../network/domains/routes.ts';
import { wildcardOver } from '../../network/domains/zones/records.ts';
import {
  domainGrant,
  exclusiveGrants,
  namedMounts,
  portGrants,
  storedGrants,
} from '../../views/queries/grants.ts';
import { foreignBuiltImageOf } from './builds.ts';
import { isBackupSecret, whyAdminOnly } from './host-access.ts';
import { settingsWithPrivilege } from './reach.ts';

/** A deployer and the stack that it acts on, in the state before the command. */
export interface DeployerScope {
  state: State;
  user: User;
  stack: string;
  findings?: VolumeFindings | undefined;
  /** names of the services that the command creates in the stack */
  created?: readonly string[];
}

/**
 * Something outside its stack that a specification uses. `what` is for messages. Two resources are the same
 * if `what` and `value` are.
 */
export interface SharedResource {
  what: string;
  value?: unknown;
  /** the grant that allows it */
  grant?: Grant;
  /** The resource has no grant of its own, and is allowed if the stack has all of these grants. */
  comesWith?: Grant[];
  /** Another resource of the specification is judged in its place. */
  isImplied?: boolean;
}

const servicesWith = (
  { state }: DeployerScope,
  has: (spec: ServiceSpec, service: Service) => boolean,
): Service[] =>
  [...state.services.values()].filter((service) =>
    [...currentAndNextSpecs(service), specWithDeferredAddresses(service)].some((spec) => has(spec, service)),
  );

const isOwn = ({ state, user, stack }: DeployerScope, service: Service): boolean =>
  service.stack === stack && whyAdminOnly(state, user, service) === null;

/** The name alone proves nothing: `shop_x_data` may be of the stack `shop` or `shop_x`. */
const mayName = ({ stack }: DeployerScope, name: string): boolean => name.startsWith(`${stack}_`);

const externalIn = ({ Labels }: ServiceSpec): string[] => Labels?.[EXTERNAL_VOLUMES_LABEL]?.split(',') ?? [];

/**
 * True if a volume has the stack's prefix, no service has it as external, and the user may change all that
 * mount it.
 */
function isPlainVolume(place: DeployerScope, source: string): boolean {
  const overlaps = (other: string): boolean =>
    isVolumeOfSource(source, replicaVolumeName(other, 1)) ||
    isVolumeOfSource(other, replicaVolumeName(source, 1));
  const users = servicesWith(place, (spec) => namedMounts(spec).some(({ Source }) => overlaps(Source)));
  return (
    mayName(place, source) && users.every((one) => isOwn(place, one) && !externalIn(one.spec).some(overlaps))
  );
}

const isRecorded = ({ state, stack }: DeployerScope, source: string): boolean =>
  loadObject(state, stackVolumesAndExpiryType, stack)?.volumes.includes(source) ?? false;

function ownsVolume(place: DeployerScope, source: string): boolean {
  if (!isPlainVolume(place, source)) return false;
  const users = servicesWith(place, (spec) => namedMounts(spec).some(({ Source }) => Source === source));
  return users.length > 0 || isRecorded(place, source) || isNewVolume(place.state, place.findings, source);
}

/**
 * A volume with the stack's prefix becomes its own once it is mounted as such, so that needs a grant without
 * limits.
 */
function volumeGrant(
  place: DeployerScope,
  spec: ServiceSpec,
  mount: ReturnType<typeof namedMounts>[number],
): Grant {
  const { Source, ReadOnly, VolumeOptions } = mount;
  const users = servicesWith(place, (one) => namedMounts(one).some((other) => other.Source === Source));
  const isWhole =
    mayName(place, Source) && !externalIn(spec).includes(Source) && users.every((one) => isOwn(place, one));
  const subpath = VolumeOptions?.Subpath ? `/${VolumeOptions.Subpath.replaceAll(':', '%3A')}` : '';
  return { kind: 'volume', name: isWhole ? Source : `${Source}${subpath}${ReadOnly ? ':ro' : ''}` };
}

function ownsNetwork(place: DeployerScope, name: string): boolean {
  const users = servicesWith(place, (spec, { stack }) => networksOf({ spec, stack }).includes(name));
  const isFree = users.length === 0 && !loadObject(place.state, networkType, name);
  return mayName(place, name) && (isFree || users.some((one) => isOwn(place, one)));
}

export const servicesUsingFile = (
  place: DeployerScope,
  { kind, name }: Pick<FileVersion, 'kind' | 'name'>,
): Service[] =>
  servicesWith(place, (spec) => fileUses(spec).some((use) => use.kind === kind && use.name === name));

/** Matches the copies of files that a one-off command gets, such as `shop_run-x1y2-1`. */
const COPY_NAME = /_run-\w{4}-\d+$/;

export function stackOwnsFile(place: DeployerScope, file: Pick<FileVersion, 'kind' | 'name'>): boolean {
  const held = fileVersionsOf(place.state.table, file.kind, file.name);
  const users = servicesUsingFile(place, file);
  // A copy outlives its command for a while, and is for no other service.
  if (held.length > 0 && COPY_NAME.test(file.name) && users.every(isOneOff)) return false;
  return (
    (file.kind === 'config' || file.kind === 'secret') &&
    (held.length > 0 || mayName(place, file.name)) &&
    held.every(({ stack, formerStack }) => (stack ?? formerStack) === place.stack) &&
    users.every((one) => isOwn(place, one)) &&
    !isBackupSecret(place.state, file)
  );
}

function ownsService(place: DeployerScope, name: string, mayBeBarred = false): boolean {
  const [held] = servicesWith(place, (_, one) => one.name === name);
  if (!held) return mayBeBarred ? mayName(place, name) : place.created?.includes(name) === true;
  return mayBeBarred ? held.stack === place.stack : isOwn(place, held);
}

export const isDomainAllowedForUser = ({ domains }: User, name: string): boolean =>
  !isWildcardDomain(name) && domains.some((one) => domainCovers(one, name));

const isReserved = ({ state, stack }: DeployerScope, name: string): boolean =>
  storedGrants(state).some(
    (one) => one.kind === 'domain' && one.stack !== stack && bareGrantName(one).split('/')[0] === name,
  );

function ownsDomain(place: DeployerScope, spec: ServiceSpec, name: string): boolean {
  const { state, user } = place;
  // An exact name takes requests away from the wildcard over it.
  const names =
    user.domains.includes(wildcardOver(name)) || user.domains.includes(name)
      ? [name]
      : [name, wildcardOver(name)];
  const holders = servicesWith(place, (one) => routesOf(one).some((route) => names.includes(route.name)));
  return (
    isDomainAllowedForUser(user, name) &&
    (user.access === null ||
      accessRuleText(spec) === user.access ||
      hasDomainRule(state, name, user.access)) &&
    holders.every((one) => isOwn(place, one)) &&
    !names.some((one) => isReserved(place, one)) &&
    openings(spec).length === 0 &&
    name !== consoleRoute(state)?.domain
  );
}

/** Only an admin leaves paths open, or writes `public`. */
function openings(spec: ServiceSpec): string[] {
  const text = accessRuleText(spec) ?? serviceOrTaskLabel(spec, DOMAIN_ACCESS_LABEL);
  return leavesPathsOpen(text) ? [`\`${DOMAIN_ACCESS_LABEL}: ${text}\``] : [];
}

const foreignFiles = (place: DeployerScope, spec: ServiceSpec): Grant[] =>
  fileUses(spec)
    .filter((use) => !stackOwnsFile(place, use))
    .map(({ kind, name }) => ({ kind: kind === 'config' ? kind : 'secret', name }));

const networkGrants = ({ stack }: DeployerScope, spec: ServiceSpec): Grant[] =>
  networksOf({ spec, stack }).map((name) => ({ kind: 'network', name }));

/**
 * Lists the grants that a deployer would need to deploy a present service again, after removing all the
 * services that it may remove.
 */
export function grantsToRedeploy(place: DeployerScope, spec: ServiceSpec): Grant[] {
  const isPrivate = ({ name }: Grant): boolean => {
    const users = servicesWith(place, (one, { stack }) => networksOf({ spec: one, stack }).includes(name));
    return (
      mayName(place, name) &&
      !loadObject(place.state, networkType, name) &&
      users.every((one) => isOwn(place, one))
    );
  };
  const volumes = namedMounts(spec).filter(
    ({ Source }) => !isRecorded(place, Source) || !isPlainVolume(place, Source),
  );
  return [
    ...exclusiveGrants(spec),
    ...volumes.map((mount) => volumeGrant(place, spec, mount)),
    ...networkGrants(place, spec).filter((one) => !isPrivate(one)),
    ...foreignFiles(place, spec),
  ];
}

const thingOf = (grant: Grant): SharedResource => ({ what: grantText(grant), grant });

function volumeThings(place: DeployerScope, spec: ServiceSpec): SharedResource[] {
  const external = externalIn(spec);
  const foreign = namedMounts(spec).filter(({ Source }) => !ownsVolume(place, Source));
  const mounts = foreign.map((mount) => ({
    what: `the volume ${mount.Source}`,
    value: [Boolean(mount.ReadOnly), mount.VolumeOptions?.Subpath ?? null, external.includes(mount.Source)],
    grant: volumeGrant(place, spec, mount),
  }));
  const marks = external.map((name) => ({
    what: `${name} as an external volume`,
    isImplied: foreign.some(({ Source }) => Source === name),
  }));
  return [...mounts, ...marks];
}

export function sharedResourcesOf(place: DeployerScope, spec: ServiceSpec): SharedResource[] {
  const unless = <T>(all: readonly T[], owns: (one: T) => boolean, words: (one: T) => string) =>
    all.filter((one) => !owns(one)).map((one) => ({ what: words(one) }));
  const domains = routesOf(spec)
    .filter(({ name }) => !ownsDomain(place, spec, name))
    .map((route) => domainGrant(spec, route));
  const networks = networkGrants(place, spec).filter(({ name }) => !ownsNetwork(place, name));
  const build = foreignBuiltImageOf(place.state, place.user, place.stack, spec);
  return [
    ...(build ? [build] : []),
    ...[...portGrants(spec), ...domains, ...foreignFiles(place, spec), ...networks].map(thingOf),
    ...openings(spec).map((what) => ({ what, comesWith: domains })),
    ...volumeThings(place, spec),
    ...unless(
      aliasesOf({ spec }),
      (name) => !name.includes('.'),
      (name) => `the alias ${name}`,
    ),
    ...unless(
      containerJoins(spec),
      ({ service }) => ownsService(place, service),
      ({ part, service }) => `the ${part} of ${service}`,
    ),
    ...unless(
      declaredDependencies(spec),
      ({ service }) => ownsService(place, service, true),
      ({ service }) => `a dependency on ${service}`,
    ),
    ...settingsWithPrivilege(spec).filter(({ reach }) => reach === 'mesh'),
  ];
}
