/**
 * Finds the services that are likely members of one quorum: those of a stack with the same image and command
 * (rule C46).
 */

import { withoutDigest } from '../../base/formats/image-name.ts';
import type { State } from '../../base/state.ts';
import { isGlobal, isJobModeOrOneOff, type Service } from '../../model/services/read.ts';
import type { AntiAffinityKeys, Candidate, TaskRequest } from '../filters/filter.ts';
import { replicasOn } from './spread.ts';

const isMember = (service: Service): boolean =>
  service.stack !== null && !isGlobal(service.spec) && !isJobModeOrOneOff(service);

const keysByService = new WeakMap<Service, AntiAffinityKeys>();

export function antiAffinityKeysOf(service: Service | undefined): AntiAffinityKeys | undefined {
  if (!service || !isMember(service)) return undefined;
  if (!keysByService.has(service)) {
    const { Image, Command, Args } = service.spec.TaskTemplate.ContainerSpec;
    const image = [service.stack, withoutDigest(Image)];
    keysByService.set(service, {
      image: JSON.stringify(image),
      command: JSON.stringify([...image, Command, Args]),
    });
  }
  return keysByService.get(service);
}

/** Returns the other services of the stack with the same image and command. */
export function quorumPeerServices(state: State, service: Service): Service[] {
  const keys = antiAffinityKeysOf(service);
  if (!keys) return [];
  return [...state.services.values()].filter(
    (one) => one.id !== service.id && antiAffinityKeysOf(one)?.command === keys.command,
  );
}

/** Notes that a host has got or lost a replica of this service. */
export function countAntiAffinity(host: Candidate, service: string, change: 1 | -1): void {
  const keys = host.antiAffinityOf(service);
  for (const key of keys ? [keys.image, keys.command] : [])
    host.tasksByKey.set(key, tasksOf(host, key) + change);
}

const tasksOf = (host: Candidate, key: string): number => host.tasksByKey.get(key) ?? 0;

/** Counts the tasks of other services with the same image and command. */
export const quorumPeerTasksOn = (host: Candidate, { antiAffinity: keys, service }: TaskRequest): number =>
  keys ? tasksOf(host, keys.command) - replicasOn(host, service) : 0;

const relatedTasks = (host: Candidate, keys: AntiAffinityKeys): number =>
  tasksOf(host, keys.image) - tasksOf(host, keys.command);

export function antiAffinityAmong(
  service: Service,
  hosts: readonly Candidate[],
): TaskRequest['antiAffinity'] {
  const keys = antiAffinityKeysOf(service);
  return keys && { ...keys, fewestRelated: Math.min(...hosts.map((host) => relatedTasks(host, keys))) };
}

/**
 * Returns a penalty of 0 to 0.6 for the host's tasks with the same image and another command, beyond the
 * number that every host has.
 */
export function sameImagePenalty(candidate: Candidate, { antiAffinity: keys }: TaskRequest): number {
  const related = keys ? relatedTasks(candidate, keys) - (keys.fewestRelated ?? 0) : 0;
  return (0.6 * related) / (1 + related);
}
