/** Lists what a specification uses that is not its stack's own: ports, domains, and the volumes, networks and files of others (rule A8). */
import { isOneOff } from '../../auction/placement/one-off.ts';
import type { User } from '../../base/contract/rights.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { lockOf, lockText, writtenLabel } from '../../base/formats/access.ts';
import { readDependsOn } from '../../base/formats/depends-on.ts';
import {
  ACCESS_LABEL,
  DEPENDS_ON_LABEL,
  EXTERNAL_LABEL,
  PORT_ADDRESSES_LABEL,
} from '../../base/formats/labels.ts';
import { isWildcard, routeText } from '../../base/formats/route.ts';
import type { State } from '../../base/state.ts';
import { usesOf } from '../../model/files/uses.ts';
import { type Version, versionsOf } from '../../model/objects/files/versions.ts';
import { read } from '../../model/objects/store.ts';
import { network } from '../../model/objects/types/network.ts';
import { stackVolumes } from '../../model/objects/types/stack-volumes.ts';
import { joinsOf } from '../../model/services/options/joins.ts';
import { allMountsIn } from '../../model/services/options/mounts.ts';
import { portsOf, type Service } from '../../model/services/read.ts';
import { isFresh } from '../../model/volumes/fresh.ts';
import { isOfSource, nameOfReplica } from '../../model/volumes/of-slot.ts';
import type { VolumeFindings } from '../../model/volumes/search.ts';
import { consoleOf, routesOf } from '../../network/domains/routes.ts';
import { wildcardOver } from '../../network/domains/zones/records.ts';
import { aliasesOf, networksOf } from '../../network/overlay/circles.ts';
import { isBackupSecret, specsOf, whyBarred } from './host-access.ts';
import { type Setting, settingsOf } from './reach.ts';

/** A stack as a user has it, in the state before the command. */
export interface Place {
  state: State;
  user: User;
  stack: string;
  findings?: VolumeFindings | undefined;
  /** names of the services that the command creates in the stack */
  created?: readonly string[];
}

const servicesWith = ({ state }: Place, has: (spec: ServiceSpec, service: Service) => boolean): Service[] =>
  [...state.services.values()].filter((service) => specsOf(service).some((spec) => has(spec, service)));

const isOwn = ({ state, user, stack }: Place, service: Service): boolean =>
  service.stack === stack && whyBarred(state, user, service) === null;

/** The name alone proves nothing: `shop_x_data` may be of the stack `shop` or `shop_x`. */
const mayName = ({ stack }: Place, name: string): boolean => name.startsWith(`${stack}_`);

const volumesIn = ({ TaskTemplate }: ServiceSpec) =>
  allMountsIn(TaskTemplate).flatMap((mount) => (mount.Type === 'volume' && mount.Source ? mount : []));

function ownsVolume(place: Place, source: string): boolean {
  const { state, stack, findings } = place;
  const overlaps = (other: string): boolean =>
    isOfSource(source, nameOfReplica(other, 1)) || isOfSource(other, nameOfReplica(source, 1));
  const users = servicesWith(place, (spec) => volumesIn(spec).some(({ Source }) => overlaps(Source)));
  const isPlain = (one: Service) =>
    isOwn(place, one) && !one.spec.Labels?.[EXTERNAL_LABEL]?.split(',').some(overlaps);
  if (!mayName(place, source) || !users.every(isPlain)) return false;
  return (
    users
      .flatMap(specsOf)
      .flatMap(volumesIn)
      .some(({ Source }) => Source === source) ||
    read(state, stackVolumes, stack)?.volumes.includes(source) ||
    isFresh(state, findings, source)
  );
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
  !isWildcard(name) && (domains.includes(name) || domains.includes(wildcardOver(name)));

function ownsDomain(place: Place, spec: ServiceSpec, name: string): boolean {
  const { state, user } = place;
  const holders = servicesWith(place, (one) => routesOf(one).some((route) => route.name === name));
  return (
    isGranted(user, name) &&
    (user.access === null || lockText(spec) === user.access) &&
    holders.every((one) => isOwn(place, one)) &&
    name !== consoleOf(state)?.domain
  );
}

/** Only an admin leaves paths open, or writes `public`. */
function openings(spec: ServiceSpec): string[] {
  const written = writtenLabel(spec, ACCESS_LABEL);
  const isOpen = lockOf(spec)?.except.length ?? written !== undefined;
  return isOpen ? [`\`${ACCESS_LABEL}: ${lockText(spec) ?? written}\``] : [];
}

export function sharedThings(place: Place, spec: ServiceSpec): Omit<Setting, 'reach'>[] {
  const unless = <T>(all: readonly T[], owns: (one: T) => boolean, words: (one: T) => string) =>
    all.filter((one) => !owns(one)).map((one) => ({ what: words(one) }));
  const external = spec.Labels?.[EXTERNAL_LABEL]?.split(',') ?? [];
  const addresses = spec.TaskTemplate.ContainerSpec.Labels?.[PORT_ADDRESSES_LABEL];
  return [
    ...portsOf(spec).map(({ PublishedPort, TargetPort, Protocol = 'tcp', PublishMode = 'ingress' }) => ({
      what: `the port ${PublishedPort || TargetPort}`,
      value: [!PublishedPort, Protocol, PublishMode, addresses ?? null],
    })),
    ...unless(
      routesOf(spec),
      ({ name }) => ownsDomain(place, spec, name),
      (route) => `the domain ${routeText({ ...route, port: null })}`,
    ),
    ...openings(spec).map((what) => ({ what })),
    ...volumesIn(spec)
      .filter(({ Source }) => !ownsVolume(place, Source))
      .map(({ Source, ReadOnly, VolumeOptions }) => ({
        what: `the volume ${Source}`,
        value: [Boolean(ReadOnly), VolumeOptions?.Subpath ?? null, external.includes(Source)],
      })),
    ...unless(
      networksOf({ spec, stack: place.stack }),
      (name) => ownsNetwork(place, name),
      (name) => `the network ${name}`,
    ),
    ...unless(
      aliasesOf({ spec }),
      (name) => !name.includes('.'),
      (name) => `the alias ${name}`,
    ),
    ...unless(
      usesOf(spec),
      (use) => ownsFile(place, use),
      ({ kind, name }) => `the ${kind} ${name}`,
    ),
    ...unless(
      joinsOf(spec),
      ({ service }) => ownsService(place, service),
      ({ part, service }) => `the ${part} of ${service}`,
    ),
    ...unless(
      readDependsOn(spec.Labels?.[DEPENDS_ON_LABEL] ?? '') ?? [],
      ({ service }) => ownsService(place, service, true),
      ({ service }) => `a dependency on ${service}`,
    ),
    ...settingsOf(spec).filter(({ reach }) => reach === 'mesh'),
  ];
}
