/** Finds the services that are likely members of one quorum: those of a stack with the same image and command (rule C46). */

import { withoutDigest } from '../../base/formats/image-name.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { isGlobal, isJob, type Service } from '../../model/services/read.ts';
import type { Candidate, Item } from './constraints/filter.ts';
import { isOneOff } from './one-off.ts';
import { replicasOn } from './spread.ts';

const isMember = (service: Service): boolean =>
  service.stack !== null && !isGlobal(service.spec) && !isJob(service.spec) && !isOneOff(service);

/** Returns the ids of the other services with the same image: those with the same command, and the rest. */
export function kinOf(state: State, service: Service): Item['kin'] {
  const { Image, Command, Args } = service.spec.TaskTemplate.ContainerSpec;
  const kin = { alike: [] as string[], related: [] as string[] };
  for (const other of isMember(service) ? state.services.values() : []) {
    if (other.stack !== service.stack || other.id === service.id || !isMember(other)) continue;
    const its = other.spec.TaskTemplate.ContainerSpec;
    if (withoutDigest(its.Image) !== withoutDigest(Image)) continue;
    kin[sameValue([its.Command, its.Args], [Command, Args]) ? 'alike' : 'related'].push(other.id);
  }
  return kin.alike.length + kin.related.length > 0 ? kin : undefined;
}

export const tasksAmong = (host: Candidate, services: readonly string[] = []): number =>
  services.reduce((sum, id) => sum + replicasOn(host, id), 0);

export const withKin = (item: Item, kin: Item['kin'], hosts: readonly Candidate[]): Item =>
  kin
    ? {
        ...item,
        kin: { ...kin, fewestRelated: Math.min(...hosts.map((host) => tasksAmong(host, kin.related))) },
      }
    : item;

/** Weighs the tasks with the same image and another command, beyond those that every host has: 0 to 0.6. */
export function relatedOn(candidate: Candidate, { kin }: Item): number {
  const related = tasksAmong(candidate, kin?.related) - (kin?.fewestRelated ?? 0);
  return (0.6 * related) / (1 + related);
}
