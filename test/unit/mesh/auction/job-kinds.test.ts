/**
 * However a file says that a service is a job, it stays on its host while it runs, and its failure is that of
 * a job.
 */

import { describe, expect, it } from 'vitest';
import { misplacedTasks } from '../../../../protocol/auction/placement/misplaced.ts';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { RUN_POLICY_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { listProblems } from '../../../../protocol/views/problems/index.ts';
import { commandOk, deploy, runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { AFTER_MIGRATION, releaseMesh, service } from '../releases.ts';
import { hostOf } from '../scenario.ts';

const FORMS: Record<string, (spec: ServiceSpec) => ServiceSpec[]> = {
  'a job mode': (spec) => [{ ...spec, Mode: { ReplicatedJob: {} } }],
  '`runs`': (spec) => [{ ...spec, Labels: { [RUN_POLICY_LABEL]: 'changed' } }],
  'a service that waits for it': (spec) => [spec, service('app:1', 1, AFTER_MIGRATION)],
};

function retried(image: string, Constraints: string[] = []): ServiceSpec {
  const spec = service(image);
  spec.TaskTemplate.RestartPolicy = { Condition: 'on-failure', MaxAttempts: 1 };
  spec.TaskTemplate.Placement = { Constraints };
  return spec;
}

describe.each(Object.entries(FORMS))('a job by %s', (_, asJob) => {
  it('stays, and is said to stay, when its host loses the label that it needs', () => {
    const mesh = releaseMesh(2, { labels: () => ({ tier: 'jobs' }) });
    const runsOn = () =>
      mesh.hosts.filter(({ engine }) => engine.started.some(({ name }) => name.startsWith('migrate')));
    deploy(mesh, hostOf(mesh, 1), ...asJob(retried('migrate:ok-600', ['node.labels.tier==jobs'])));
    runFor(mesh, 20_000);
    const host = runsOn()[0]!.name;
    commandOk(mesh, hostOf(mesh, 1), { command: 'setHostLabels', host, set: { tier: 'web' }, remove: [] });
    runFor(mesh, 120_000);
    expect(runsOn().map(({ name }) => name)).toEqual([host]);
    const state = stateOf(hostOf(mesh, 1));
    const misplaced = [...state.services.values()].flatMap((one) => misplacedTasks(state, one));
    expect(misplaced.map(({ stays }) => stays)).toEqual(['it is a job']);
  });

  it('has failed, and is not said to crash, once its tries are used up', () => {
    const mesh = releaseMesh(1);
    deploy(mesh, hostOf(mesh, 1), ...asJob(retried('migrate:fail-1')));
    runFor(mesh, 60_000);
    const problems = listProblems(stateOf(hostOf(mesh, 1)));
    expect(problems.filter(({ text }) => text.startsWith('migrate')).map(({ kind }) => kind)).toEqual([
      'job-failed',
    ]);
  });
});
