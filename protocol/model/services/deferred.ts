/** Reads what a service keeps until a deploy has worked, although the deploy's file removes it (rule C91). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { DOMAINS_LABEL } from '../../base/formats/labels.ts';
import { routeKey } from '../../base/formats/route.ts';
import { type Hlc, hlcOfStamp } from '../../base/time.ts';
import {
  flag,
  integer,
  list,
  object,
  oneOf,
  optional,
  plainObject,
  readIfValid,
  text,
} from '../../base/wire/shape.ts';
import { generationFloor } from '../../rows/records/rollout.ts';
import { latestEntry, type Table } from '../../rows/records/table.ts';
import {
  aliasesOf,
  attachmentsOrDefault,
  hasOnlyInternalNetworks,
  networksOf,
  withAttachments,
} from './attachments.ts';
import { ingressPortsOf } from './parts.ts';
import { portKey, withoutAddresses } from './published.ts';
import type { Service } from './read.ts';
import { withReleaseSettings } from './release-settings.ts';
import { isOpen } from './releases/record.ts';
import { withFormerAccessRule } from './releases/setup.ts';
import { routesInLabel } from './routes.ts';

/** Hosts report no events for groups that begin with `Former.`. */
export const DEFERRED_REMOVALS_GROUP = 'Former.deferred';

const names = list(text(4_096));

const shape = object({
  /** the services that must work before anything is taken away */
  awaits: names,
  networks: names,
  aliases: names,
  /** networks and aliases that a release gets at once, although it waits for a migration */
  early: names,
  /**
   * networks and aliases that pass from one service to another, and so must never be in two releases at once
   */
  handedOver: names,
  /** the handed-over networks that the service keeps, each with the services that it must not meet there */
  apart: optional(list(object({ network: text(4_096), from: names }))),
  /**
   * the DNS names that another service gets. `since`: the stamp of the deploy that first passed them, unless
   * it is this one. `isHeld`: they wait for the verdict, and not only for a healthy task of that service
   */
  passing: optional(object({ names, since: optional(integer()), isHeld: flag })),
  /** the addresses that another service gets, such as `8080/tcp` and `a.example.com/api` */
  moved: names,
  /** the addresses that no service gets */
  dropped: names,
  /** the addresses that have come in place of the kept ones, and that no deploy has worked with */
  added: names,
  /**
   * the ports, domains and proxy options of the `moved` and `dropped` addresses, and which of `networks` are
   * encrypted
   */
  settings: plainObject,
  accessRule: optional(text(100_000)),
  /**
   * `stopped`: it cannot run beside the file, or an undo has taken it back. The next deploy starts or removes
   * it
   */
  pruned: optional(oneOf('running', 'stopped')),
  /** only from 0.8: the row counts until an update from this generation is complete */
  endsAfter: optional(text(200)),
});

export type DeferredRemovals = ReturnType<typeof shape>;

export type NetworkApart = NonNullable<DeferredRemovals['apart']>[number];

export const NO_REMOVALS: DeferredRemovals = {
  awaits: [],
  networks: [],
  aliases: [],
  early: [],
  handedOver: [],
  apart: undefined,
  passing: undefined,
  moved: [],
  dropped: [],
  added: [],
  settings: {},
  accessRule: undefined,
  pruned: undefined,
  endsAfter: undefined,
};

export const STOPPED_BY_DEPLOY: DeferredRemovals = { ...NO_REMOVALS, pruned: 'stopped' };

/** A service that a deploy has stopped counts as new for the next file that has it. */
export const isAbsent = (held: Service | undefined): boolean => !held || held.deferred?.pruned === 'stopped';

/** `stamp` is that of the deploy. */
export function readDeferredRemovals(
  table: Table,
  id: string,
): (DeferredRemovals & { stamp: Hlc }) | undefined {
  const entry = latestEntry(table, 'service', id, DEFERRED_REMOVALS_GROUP);
  const removals = entry?.body.value
    ? readIfValid(shape, entry.body.value, DEFERRED_REMOVALS_GROUP)
    : undefined;
  if (removals?.endsAfter !== undefined && generationFloor(table, id) > removals.endsAfter) return undefined;
  return entry && removals && { ...removals, stamp: entry.row.hlc };
}

export const deferredAddresses = ({ moved, dropped }: DeferredRemovals = NO_REMOVALS): string[] => [
  ...moved,
  ...dropped,
];

export const keptNetworks = ({ networks, apart = [] }: DeferredRemovals = NO_REMOVALS): string[] => [
  ...networks,
  ...apart.map(({ network }) => network),
];

export const hasDeferredRemovals = (one: DeferredRemovals): boolean =>
  keptNetworks(one).length + one.aliases.length + deferredAddresses(one).length > 0 ||
  one.passing !== undefined ||
  one.pruned !== undefined;

/** Names that a service gives up, but that still lead to it from containers of releases before `since`. */
export interface PassingNames {
  names: string[];
  since: Hlc;
  /** false: only while their new owner has no healthy task */
  isHeld: boolean;
}

export function passingNamesOf({ deferred, releases }: Service): PassingNames | undefined {
  if (!deferred?.passing) return undefined;
  const release = releases.findLast(({ keeps }) => keeps);
  const { names, since = release ? hlcOfStamp(release.id) : deferred.stamp, isHeld } = deferred.passing;
  return { names, since, isHeld: isHeld && release !== undefined && isOpen(release) };
}

function servedNames(
  service: Service,
  namesOf: (one: Service) => string[],
  kept: readonly string[],
): string[] {
  const { next, deferred } = service;
  const waiting = next?.spec ? namesOf({ ...service, spec: next.spec }) : [];
  const early = waiting.filter((name) => deferred?.early.includes(name));
  return [...new Set([...namesOf(service), ...early, ...kept])];
}

/** Lists the networks that the tasks of a service are on at present, without those that it keeps `apart`. */
export const activeNetworksOf = (service: Service): string[] =>
  servedNames(service, networksOf, service.deferred?.networks ?? []);

/** Also lists the networks on which its tasks reach all but some services. */
export const reachedNetworksOf = (service: Service): string[] =>
  servedNames(service, networksOf, keptNetworks(service.deferred));

/** A service that a deploy has stopped has left its aliases to the one that runs in its place. */
export const activeAliasesOf = (service: Service): string[] =>
  isAbsent(service) ? [] : servedNames(service, aliasesOf, service.deferred?.aliases ?? []);

/**
 * Adds the networks and aliases that a service has only during a deploy. If all its own networks are
 * internal, the added ones count as internal too.
 */
export function withDeferredNetworks(service: Service, spec: ServiceSpec): ServiceSpec {
  if (!service.deferred) return spec;
  const own = attachmentsOrDefault(spec);
  const aliases = activeAliasesOf(service).filter((alias) => !aliasesOf({ spec }).includes(alias));
  const networks = reachedNetworksOf(service).filter((name) => own.every(({ network }) => network !== name));
  if (aliases.length + networks.length === 0) return spec;
  const added = networks.map((network) => ({
    network,
    aliases: [],
    isInternal: hasOnlyInternalNetworks(spec),
  }));
  return withAttachments(spec, [...own, { ...own[0]!, aliases }, ...added]);
}

/**
 * Returns a specification that has only the addresses whose removal is deferred, and all present networks. If
 * nothing is deferred, it returns the wanted specification.
 */
export function specWithDeferredAddresses(service: Service): ServiceSpec {
  const { spec, deferred } = service;
  if (!deferred) return spec;
  const addressed = withReleaseSettings(spec, { ...deferred.settings, Networks: spec.Networks });
  const named = routesInLabel(addressed.Labels?.[DOMAINS_LABEL]).map(routeKey);
  const closed = [...ingressPortsOf(addressed).map(portKey), ...named].filter(
    (address) => !deferredAddresses(deferred).includes(address),
  );
  const open = withoutAddresses(addressed, closed);
  return withDeferredNetworks(service, withFormerAccessRule(open, deferred.accessRule));
}
