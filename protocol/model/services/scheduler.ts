/** Recognizes cron and similar programs by a service's command or name. Two of them would start each job twice (rule C58). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { writtenLabel } from '../../base/formats/access.ts';
import { DOMAINS_LABEL, EXPOSED_LABEL } from '../../base/formats/labels.ts';
import { SCHEDULER_NAME, SCHEDULERS } from '../../base/formats/word-lists.ts';

const getsRequests = (spec: ServiceSpec): boolean =>
  Boolean(
    spec.EndpointSpec?.Ports?.length || writtenLabel(spec, DOMAINS_LABEL) || spec.Labels?.[EXPOSED_LABEL],
  );

export function runsScheduler(spec: ServiceSpec): boolean {
  if (SCHEDULER_NAME.test(spec.Name) && !getsRequests(spec)) return true;
  const { Command, Args } = Object(spec.TaskTemplate?.ContainerSpec);
  if (!Command && !Args) return false;
  const words = [Command, Args]
    .flat()
    .flatMap((part) => (typeof part === 'string' ? part.split(/[\s;&]+/) : []));
  const names = new Set(words.map((word) => word.slice(word.lastIndexOf('/') + 1)));
  return SCHEDULERS.some((needed) => needed.every((name) => names.has(name)));
}
