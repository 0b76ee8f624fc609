/** Decides between services of one stack that have the same name, as while an alias passes (rule C91). */

import { hlcOfStamp } from '../../base/time.ts';
import type { PassingNames } from '../../model/services/deferred.ts';
import type { DnsClient } from './client.ts';
import { lowerCase } from './name.ts';
import type { NameSubject } from './owners.ts';

/** Undefined if the subject's name is not one that its service is giving up. */
function passingOf(subject: NameSubject): PassingNames | undefined {
  if (!('base' in subject)) return undefined;
  const { passing, stack } = subject.entry.service;
  const isMeant = (name: string): boolean =>
    [name, `${name}.${stack}`].map(lowerCase).includes(subject.base!);
  return passing?.names.some(isMeant) ? passing : undefined;
}

/** The containers of the deploy never find the former owner, where they would get old code or old data. */
export function hasPassedFor(subject: NameSubject, { tasks }: DnsClient): boolean {
  const since = passingOf(subject)?.since;
  if (since === undefined) return false;
  return tasks.some(({ isNamed, generation }) => (generation ? hlcOfStamp(generation) >= since : !isNamed));
}

const PREFERENCE = { held: 0, serving: 1, passing: 2, starting: 3, idle: 4 } as const;

/** Lower is better. */
export function preferenceOf(subject: NameSubject): number {
  if (!('entry' in subject)) return PREFERENCE.serving;
  const { tasks, starting, clients, isDuplicate, isAwaited } = subject.entry.service;
  if (isDuplicate) return PREFERENCE.idle;
  if (isAwaited) return PREFERENCE.serving;
  if (tasks.length === 0) return starting || clients ? PREFERENCE.starting : PREFERENCE.idle;
  const passing = passingOf(subject);
  if (!passing) return PREFERENCE.serving;
  return passing.isHeld ? PREFERENCE.held : PREFERENCE.passing;
}
