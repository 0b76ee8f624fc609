/** Recognizes cron and similar programs by a service's command. Two of them would start each job twice (rule C58). */
import type { ServiceSpec } from '../../base/contract/spec.ts';

/** Each entry lists words that must all occur. A cron in the background of a web server has no `-f`. */
const SCHEDULERS = [
  ['cron', '-f'],
  ['crond', '-f'],
  ['crond', '-n'],
  ['cron.sh'],
  ['supercronic'],
  ['celery', 'beat'],
  ['artisan', 'schedule:work'],
];

export function runsScheduler({ TaskTemplate }: ServiceSpec): boolean {
  const { Command, Args } = Object(TaskTemplate?.ContainerSpec);
  if (!Command && !Args) return false;
  const words = [Command, Args]
    .flat()
    .flatMap((part) => (typeof part === 'string' ? part.split(/[\s;&]+/) : []));
  const names = new Set(words.map((word) => word.slice(word.lastIndexOf('/') + 1)));
  return SCHEDULERS.some((needed) => needed.every((name) => names.has(name)));
}
