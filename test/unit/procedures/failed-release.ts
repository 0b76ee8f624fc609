/** Releases of a stack that fail in different ways, while its worker always works. */
import { shortfallOf } from '../../../cli/base/words/end-words.ts';
import type { Fix } from '../../../protocol/base/contract/problems.ts';
import type { DeployResult } from '../../../protocol/base/contract/results.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { DEPENDS_ON_LABEL } from '../../../protocol/base/formats/labels.ts';
import { pairSpecsWithResults } from '../../../protocol/base/wait/standing.ts';
import { createDeployWait } from '../../../protocol/base/wait/waiting.ts';
import { stateOf } from '../../../sim/mesh/mesh.ts';
import { lookAt } from '../mesh/deploy-and-wait.ts';
import { carryOut } from './ask.ts';
import { type Mesh, service } from './crm.ts';
import { type Machine, play } from './mesh.ts';

export const FAILURES = ['crash', 'migration', 'constraint', 'reservation'] as const;
export const ACTIONS = [undefined, 'pause', 'rollback', 'continue'] as const;

export interface Release {
  name: string;
  failure?: (typeof FAILURES)[number];
  action: (typeof ACTIONS)[number];
  hasMigration: boolean;
  /** the release of the worker, which always works */
  worker: string;
}

export function specsOf({ name, failure, action, hasMigration, worker }: Release): ServiceSpec[] {
  const task = {
    ...(failure === 'constraint' && { Placement: { Constraints: ['node.labels.disk==none'] } }),
    ...(failure === 'reservation' && { Resources: { Reservations: { MemoryBytes: 2 ** 50 } } }),
  };
  const labels = hasMigration ? { [DEPENDS_ON_LABEL]: 'crm_migrate:service_completed_successfully' } : {};
  const web = service('crm_web', failure === 'crash' ? 'bad' : name, [], task, labels);
  if (action) web.UpdateConfig = { FailureAction: action };
  const migration = service('crm_migrate', failure === 'migration' ? 'bad' : name, [], {
    RestartPolicy: { Condition: 'none' },
  });
  const changed = hasMigration ? [migration, web] : [web];
  for (const { TaskTemplate } of changed) TaskTemplate.ContainerSpec.Image = `app:${name}`;
  return [...changed, service('crm_worker', worker, [])];
}

/** Waits as `shoal deploy` does, and returns the fixes of its last lines. */
export async function failToDeploy({ bed }: Mesh, machine: Machine, release: Release): Promise<Fix[]> {
  const services = specsOf(release);
  const results = await carryOut<DeployResult[]>(bed, machine, {
    route: 'POST /deploy',
    body: { stack: 'crm', services },
  });
  const judge = createDeployWait(pairSpecsWithResults(services, results), {});
  for (;;) {
    await play(bed, 1_000);
    const { standings, isOver } = judge(bed.mesh.world.now, lookAt(stateOf(machine.host)));
    if (isOver) return shortfallOf(standings).fixes.flat();
  }
}
