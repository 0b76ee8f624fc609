/** Lists what a specification uses that is not its stack's own: ports, domains, and the volumes, networks and files of others (rule A8). */

import type { User } from '../../base/contract/rights.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { Grant } from '../../base/contract/users.ts';
import { accessRuleText, writtenLabel } from '../../base/formats/access.ts';
import { baseName, grantText, isOpening } from '../../base/formats/grants.ts';
import { ACCESS_LABEL, EXTERNAL_LABEL } from '../../base/formats/labels.ts';
import { isWildcard } from '../../base/formats/route.ts';
import type { State } from '../../base/state.ts';
import { usesOf } from '../../model/files/uses.ts';
import { type Version, versionsOf } from '../../model/objects/files/versions.ts';
import { read } from '../../model/objects/store.ts';
import { network } from '../../model/objects/types/network.ts';
import { stackVolumes } from '../../model/objects/types/stack-volumes.ts';
import { aliasesOf, networksOf } from '../../model/services/attachments.ts';
import { keptSpec } from '../../model/services/deferred.ts';
import { joinsOf } from '../../model/services/options/joins.ts';
import { declaredDependencies } from '../../model/services/parts.ts';
import { isOneOff, type Service } from '../../model/services/read.ts';
import { routesOf } from '../../model/services/routes.ts';
import { isFresh } from '../../model/volumes/fresh.ts';
import { isOfSource, nameOfReplica } from '../../model/volumes/of-slot.ts';
import type { VolumeFindings } from '../../model/volumes/search.ts';
import { covers, hasDomainRule } from '../../network/domains/access/names.ts';
import { consoleOf } from '../../network/domains/routes.ts';
import { wildcardOver } from '../../network/domains/zones/records.ts';
import {
  domainGrant,
  exclusiveGrants,
  portGrants,
  storedGrants,
  volumesIn,
} from '../../views/queries/grants.ts';
import { foreignBuild } from './builds.ts';
import { isBackupSecret, specsOf, whyBarred } from './host-access.ts';
import { settingsOf } from './reach.ts';

/** A deployer and the stack that it acts on, in the state before the command. */
export interface Place {
  state: State;
  user: User;
  stack: string;
  findings?: VolumeFindings | undefined;
  /** names of the services that the command creates in the stack */
  created?: readonly string[];
}

/** Something outside its stack that a specification uses. `what` is for messages. Two resources are the same if `what` and `value` are. */
export interface Thing {
  what: string;
  value?: unknown;
  /** the grant that allows it */
  grant?: Grant;
  /** The resource has no grant of its own, and is allowed if the stack has all of these grants. */
  comesWith?: Grant[];
  /** Another resource of the specification is judged in its place. */
  isImplied?: boolean;
}

const servicesWith = ({ state }: Place, has: (spec: ServiceSpec, service: Service) => boolean): Service[] =>
  [...state.services.values()].filter((service) =>
    [...specsOf(service), keptSpec(service)].some((spec) => has(spec, service)),
  );

const isOwn = ({ state, user, stack }: Place, service: Service): boolean =>
  service.stack === stack && whyBarred(state, user, service) === null;

/** The name alone proves nothing: `shop_x_data` may be of the stack `shop` or `shop_x`. */
const mayName = ({ stack }: Place, name: string): boolean => name.startsWith(`${stack}_`);

const externalIn = ({ Labels }: ServiceSpec): string[] => Labels?.[EXTERNAL_LABEL]?.split(',') ?? [];

/** True if a volume has the stack's prefix, no service has it as external, and the user may change all that mount it. */
function isPlainVolume(place: Place, source: string): boolean {
  const overlaps = (other: string): boolean =>
    isOfSource(source, nameOfReplica(other, 1)) || isOfSource(other, nameOfReplica(source, 1));
  const users = servicesWith(place, (spec) => volumesIn(spec).some(({ Source }) => overlaps(Source)));
  return (
    mayName(place, source) && users.every((one) => isOwn(place, one) && !externalIn(one.spec).some(overlaps))
  );
}

const isRecorded = ({ state, stack }: Place, source: string): boolean =>
  read(state, stackVolumes, stack)?.volumes.includes(source) ?? false;

function ownsVolume(place: Place, source: string): boolean {
  if (!isPlainVolume(place, source)) return false;
  const users = servicesWith(place, (spec) => volumesIn(spec).some(({ Source }) => Source === source));
  return users.length > 0 || isRecorded(place, source) || isFresh(place.state, place.findings, source);
}

/** A volume with the stack's prefix becomes its own once it is mounted as such, so that needs a grant without limits. */
function volumeGrant(place: Place, spec: ServiceSpec, mount: ReturnType<typeof volumesIn>[number]): Grant {
  const { Source, ReadOnly, VolumeOptions } = mount;
  const users = servicesWith(place, (one) => volumesIn(one).some((other) => other.Source === Source));
  const isWhole =
    mayName(place, Source) && !externalIn(spec).includes(Source) && users.every((one) => isOwn(place, one));
  const subpath = VolumeOptions?.Subpath ? `/${VolumeOptions.Subpath.replaceAll(':', '%3A')}` : '';
  return { kind: 'volume', name: isWhole ? Source : `${Source}${subpath}${ReadOnly ? ':ro' : ''}` };
}

function ownsNetwork(place: Place, name: string): boolean {
  const users = servicesWith(place, (spec, { stack }) => networksOf({ spec, stack }).includes(name));
  const isFree = users.length === 0 && !read(place.state, network, name);
  return mayName(place, name) && (isFree || users.some((one) => isOwn(place, one)));
}

export const usersOfFile = (place: Place, { kind, name }: Pick<Version, 'kind' | 'name'>): Service[] =>
  servicesWith(place, (spec) => usesOf(spec).some((use) => use.kind === kind && use.name === name));

/** Matches the copies of files that a one-off command gets, such as `shop_run-x1y2-1`. */
const COPY_NAME = /_run-\w{4}-\d+$/;

export function ownsFile(place: Place, file: Pick<Version, 'kind' | 'name'>): boolean {
  const held = versionsOf(place.state.table, file.kind, file.name);
  const users = usersOfFile(place, file);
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

function ownsService(place: Place, name: string, mayBeBarred = false): boolean {
  const [held] = servicesWith(place, (_, one) => one.name === name);
  if (!held) return mayBeBarred ? mayName(place, name) : place.created?.includes(name) === true;
  return mayBeBarred ? held.stack === place.stack : isOwn(place, held);
}

export const isGranted = ({ domains }: User, name: string): boolean =>
  !isWildcard(name) && domains.some((one) => covers(one, name));

const isReserved = ({ state, stack }: Place, name: string): boolean =>
  storedGrants(state).some(
    (one) => one.kind === 'domain' && one.stack !== stack && baseName(one).split('/')[0] === name,
  );

function ownsDomain(place: Place, spec: ServiceSpec, name: string): boolean {
  const { state, user } = place;
  // An exact name takes requests away from the wildcard over it.
  const names =
    user.domains.includes(wildcardOver(name)) || user.domains.includes(name)
      ? [name]
      : [name, wildcardOver(name)];
  const holders = servicesWith(place, (one) => routesOf(one).some((route) => names.includes(route.name)));
  return (
    isGranted(user, name) &&
    (user.access === null ||
      accessRuleText(spec) === user.access ||
      hasDomainRule(state, name, user.access)) &&
    holders.every((one) => isOwn(place, one)) &&
    !names.some((one) => isReserved(place, one)) &&
    openings(spec).length === 0 &&
    name !== consoleOf(state)?.domain
  );
}

/** Only an admin leaves paths open, or writes `public`. */
function openings(spec: ServiceSpec): string[] {
  const text = accessRuleText(spec) ?? writtenLabel(spec, ACCESS_LABEL);
  return isOpening(text) ? [`\`${ACCESS_LABEL}: ${text}\``] : [];
}

const foreignFiles = (place: Place, spec: ServiceSpec): Grant[] =>
  usesOf(spec)
    .filter((use) => !ownsFile(place, use))
    .map(({ kind, name }) => ({ kind: kind === 'config' ? kind : 'secret', name }));

const networkGrants = ({ stack }: Place, spec: ServiceSpec): Grant[] =>
  networksOf({ spec, stack }).map((name) => ({ kind: 'network', name }));

/** Lists the grants that a deployer would need to deploy a present service again, after removing all the services that it may remove. */
export function grantsToReturn(place: Place, spec: ServiceSpec): Grant[] {
  const isPrivate = ({ name }: Grant): boolean => {
    const users = servicesWith(place, (one, { stack }) => networksOf({ spec: one, stack }).includes(name));
    return (
      mayName(place, name) && !read(place.state, network, name) && users.every((one) => isOwn(place, one))
    );
  };
  const volumes = volumesIn(spec).filter(
    ({ Source }) => !isRecorded(place, Source) || !isPlainVolume(place, Source),
  );
  return [
    ...exclusiveGrants(spec),
    ...volumes.map((mount) => volumeGrant(place, spec, mount)),
    ...networkGrants(place, spec).filter((one) => !isPrivate(one)),
    ...foreignFiles(place, spec),
  ];
}

const thingOf = (grant: Grant): Thing => ({ what: grantText(grant), grant });

function volumeThings(place: Place, spec: ServiceSpec): Thing[] {
  const external = externalIn(spec);
  const foreign = volumesIn(spec).filter(({ Source }) => !ownsVolume(place, Source));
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

export function sharedThings(place: Place, spec: ServiceSpec): Thing[] {
  const unless = <T>(all: readonly T[], owns: (one: T) => boolean, words: (one: T) => string) =>
    all.filter((one) => !owns(one)).map((one) => ({ what: words(one) }));
  const domains = routesOf(spec)
    .filter(({ name }) => !ownsDomain(place, spec, name))
    .map((route) => domainGrant(spec, route));
  const networks = networkGrants(place, spec).filter(({ name }) => !ownsNetwork(place, name));
  const build = foreignBuild(place.state, place.user, place.stack, spec);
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
      joinsOf(spec),
      ({ service }) => ownsService(place, service),
      ({ part, service }) => `the ${part} of ${service}`,
    ),
    ...unless(
      declaredDependencies(spec),
      ({ service }) => ownsService(place, service, true),
      ({ service }) => `a dependency on ${service}`,
    ),
    ...settingsOf(spec).filter(({ reach }) => reach === 'mesh'),
  ];
}
