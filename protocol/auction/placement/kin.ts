/** Finds the services that are likely members of one quorum: those of a stack with the same image and command (rule C46). */

import { withoutDigest } from '../../base/formats/image-name.ts';
import type { State } from '../../base/state.ts';
import { isGlobal, isJob, type Service } from '../../model/services/read.ts';
import type { Candidate, Item } from './constraints/filter.ts';
import { isOneOff } from './one-off.ts';
import { replicasOn } from './spread.ts';

const isMember = (service: Service): boolean =>
  service.stack !== null && !isGlobal(service.spec) && !isJob(service.spec) && !isOneOff(service);

/** Services with equal keys share their stack and image, or also their command. */
export interface Kin {
  image: string;
  command: string;
}

const kins = new WeakMap<Service, Kin>();

export function kinOf(service: Service | undefined): Kin | undefined {
  if (!service || !isMember(service)) return undefined;
  if (!kins.has(service)) {
    const { Image, Command, Args } = service.spec.TaskTemplate.ContainerSpec;
    const image = [service.stack, withoutDigest(Image)];
    kins.set(service, { image: JSON.stringify(image), command: JSON.stringify([...image, Command, Args]) });
  }
  return kins.get(service);
}

/** Returns the other services of the stack with the same image and command. */
export function alikeServices(state: State, service: Service): Service[] {
  const kin = kinOf(service);
  if (!kin) return [];
  return [...state.services.values()].filter(
    (one) => one.id !== service.id && kinOf(one)?.command === kin.command,
  );
}

/** Notes that a host has got or lost a replica of this service. */
export function countKin(host: Candidate, service: string, change: 1 | -1): void {
  const kin = host.kinOf(service);
  for (const key of kin ? [kin.image, kin.command] : []) host.kinTasks.set(key, tasksOf(host, key) + change);
}

const tasksOf = (host: Candidate, key: string): number => host.kinTasks.get(key) ?? 0;

/** Counts the tasks of other services with the same image and command. */
export const alikeOn = (host: Candidate, { kin, service }: Item): number =>
  kin ? tasksOf(host, kin.command) - replicasOn(host, service) : 0;

const relatedTasks = (host: Candidate, kin: Kin): number =>
  tasksOf(host, kin.image) - tasksOf(host, kin.command);

export function kinAmong(service: Service, hosts: readonly Candidate[]): Item['kin'] {
  const kin = kinOf(service);
  return kin && { ...kin, fewestRelated: Math.min(...hosts.map((host) => relatedTasks(host, kin))) };
}

/** Weighs the tasks with the same image and another command, beyond those that every host has: 0 to 0.6. */
export function relatedOn(candidate: Candidate, { kin }: Item): number {
  const related = kin ? relatedTasks(candidate, kin) - (kin.fewestRelated ?? 0) : 0;
  return (0.6 * related) / (1 + related);
}
