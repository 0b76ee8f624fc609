/** Names the load in a problem about failing requests, if all replicas of its service are busy (rule U20). */

import type { Problem, ProblemKind } from '../../base/contract/problems.ts';
import { MAX_REPLICAS } from '../../base/formats/spec.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import type { Service } from '../../model/services/read.ts';
import { readDuty } from '../../rows/records/duty.ts';
import { AUTOSCALE_MEMORY, findUnmetScaleUp, hasOverloadEntry } from './cannot-grow.ts';
import { MESH_SUBJECT } from './targets.ts';

/** The problems that too many requests can bring about. */
const OF_LOAD: readonly ProblemKind[] = [
  'unhealthy',
  'crashing',
  'slow-crashes',
  'path-fails',
  'server-error',
  'requests-fail',
];

/** `services`: all that may have failed the requests. The load is named only if each of them is busy. */
export function withLoadFirst({ table }: State, services: readonly Service[], problem: Problem): Problem {
  if (!OF_LOAD.includes(problem.kind)) return problem;
  const entries = readDuty(table, AUTOSCALE_MEMORY, MESH_SUBJECT)?.memory ?? [];
  const service = services.at(-1);
  if (!service || !services.every((one) => one.autoscale?.count && hasOverloadEntry(entries, one)))
    return problem;
  const lacksRoom = Boolean(findUnmetScaleUp(entries, service)?.why);
  const replicas = Math.min(MAX_REPLICAS, 2 * service.slots.length);
  const scale = {
    command: shoalCommand('scale', `${service.name}=${replicas}`),
    does: 'adds replicas at once, and keeps them until the next deploy',
    loses: null,
  };
  return {
    ...problem,
    cause: [`the replicas of ${service.name} are too busy`, problem.cause].filter(Boolean).join('; '),
    fixes: [...(lacksRoom ? [] : [scale]), ...(problem.fixes ?? [])],
  };
}
