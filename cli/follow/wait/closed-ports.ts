/** Fails a deploy that has added a port which no host can open (rule E1). Its release stays. */

import { setTimeout as pause } from 'node:timers/promises';
import type { DeployResult, ServiceInfo } from '../../../protocol/base/contract/api.ts';
import type { DeployedService } from '../../../protocol/base/contract/results.ts';
import { groupsChangeGeneration } from '../../../protocol/base/wait/standing.ts';
import { oneLine } from '../../base/output/output.ts';
import type { Context } from '../../connection/context.ts';

/** A deploy that starts no container may end before the hosts have tried its ports. */
const REPORT_MS = 3_000;

const addedPorts = ({ changeList = [] }: DeployResult): string[] =>
  changeList.flatMap(({ kind, names = [] }) => (kind === 'ports' ? names : []));

export const closedPortFailures = (
  results: readonly DeployResult[],
  services: readonly ServiceInfo[],
): string[] =>
  results.flatMap((result) =>
    (services.find(({ id }) => id === result.id)?.closedPorts ?? [])
      .filter(({ port }) => result.result === 'created' || addedPorts(result).includes(port))
      .map(({ port, why }) =>
        oneLine(
          `shoal: no host can open port ${port} of ${result.service}: ${why}; stop that program, or choose another port`,
        ),
      ),
  );

export async function findClosedPorts(
  context: Context,
  wanted: readonly DeployedService[],
): Promise<string[]> {
  const adding = wanted
    .filter(({ result, spec }) =>
      result.result === 'created' ? spec.EndpointSpec?.Ports?.length : addedPorts(result).length,
    )
    .map(({ result }) => result);
  if (adding.length === 0) return [];
  if (adding.every(({ result, changed }) => result !== 'created' && !groupsChangeGeneration(changed)))
    await pause(REPORT_MS);
  return closedPortFailures(adding, (await context.call('GET /services', {})).data);
}
