/** Finds the releases that the tasks of a service run (rule C90). */

import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { accessRuleText } from '../../../base/formats/access.ts';
import { sameValue } from '../../../base/wire/same.ts';
import type { Generation } from '../../../rows/records/generation.ts';
import { generationFloor } from '../../../rows/records/rollout.ts';
import type { Table } from '../../../rows/records/table.ts';
import { hasOnlyInternalNetworks } from '../attachments.ts';
import { ingressPortsOf } from '../parts.ts';
import type { Service } from '../read.ts';
import { declaredProxyOptions, routesOf } from '../routes.ts';
import { formerReleases } from './list.ts';
import type { Release } from './record.ts';
import { specOfVersion, withFormerAccessRule } from './setup.ts';

/**
 * Returns the release that a task of this generation runs, or the wanted one if its version is no longer
 * kept.
 */
export function specOfTask(table: Table, service: Service, generation: Generation): ServiceSpec {
  const { id, spec, alike, fallback, earlier } = service;
  if (generation === service.generation || alike.includes(generation)) return spec;
  const known = earlier?.find(({ generations }) => generations.includes(generation));
  if (known) return known.spec;
  const version = fallback?.generations.includes(generation)
    ? fallback
    : versionOfGeneration(table, id, generation);
  return version ? specOfVersion(spec, version) : spec;
}

export interface EarlierRelease {
  generations: readonly Generation[];
  spec: ServiceSpec;
}

/**
 * Lists the releases that may still have tasks and that clients reach in another way than the wanted one, the
 * newest first. Most updates have none, so they cost the network nothing.
 */
export function earlierReleasesOf(
  table: Table,
  id: string,
  wanted: ServiceSpec,
  present: readonly Generation[],
): EarlierRelease[] {
  const floor = generationFloor(table, id);
  const mayRun = (generation: Generation): boolean => generation >= floor && !present.includes(generation);
  return lastOfEachGeneration(formerReleases(table, id))
    .filter(({ isWhole, generations }) => isWhole && generations.some(mayRun))
    .map((version) => ({
      generations: version.generations,
      spec: withFormerAccessRule(specOfVersion(wanted, version), version.accessRule),
    }))
    .filter(({ spec }) => !sameValue(exposureOf(spec), exposureOf(wanted)))
    .reverse();
}

const exposureOf = (spec: ServiceSpec): unknown[] => [
  ingressPortsOf(spec),
  routesOf(spec),
  declaredProxyOptions(spec),
  accessRuleText(spec),
  hasOnlyInternalNetworks(spec),
];

const lastOfEachGeneration = (releases: readonly Release[]): Release[] =>
  releases.filter(
    (one) => one === releases.findLast(({ generations }) => generations.includes(one.generations.at(-1)!)),
  );

/** Returns the last release whose tasks had this earlier generation. */
export const versionOfGeneration = (table: Table, id: string, generation: Generation): Release | undefined =>
  formerReleases(table, id).findLast(({ generations }) => generations.includes(generation));
