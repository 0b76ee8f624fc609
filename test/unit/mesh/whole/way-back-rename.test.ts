/** No rollback brings back a service that a failed rename has removed if nobody has waited (rule C92). */

import { expect, it } from 'vitest';
import { rollbackAdvice } from '../../../../cli/actions/deploy/rollback-advice.ts';
import type { Context } from '../../../../cli/connection/context.ts';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { pairSpecsWithResults } from '../../../../protocol/base/wait/standing.ts';
import { createDeployWait } from '../../../../protocol/base/wait/waiting.ts';
import { overallStatus } from '../../../../protocol/views/overview/status.ts';
import { runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { lookAt } from '../deploy-and-wait.ts';
import { begin, behind, deployFile, order, service, start } from './stack.ts';

function withData(image: string): ServiceSpec {
  const spec = service(image, 8080);
  const Mounts = [{ Type: 'volume', Source: 'data', Target: '/data' }];
  Object.assign(spec.TaskTemplate.ContainerSpec, { Mounts });
  return spec;
}

const previousFile = () => [withData('db:good-80'), service('web:one-80')];
const PREVIOUS_FILE = { command: null, does: expect.stringContaining('previous file') };

function failedRename() {
  const mesh = start(...previousFile());
  const file = [withData('store:bad-80'), service('web:two-80')];
  const results = begin(mesh, file, { waits: false });
  runFor(mesh, 90_000);
  return { mesh, file, results, state: stateOf(mesh.hosts[0]!) };
}

it('status advises the previous file, which brings the service back', () => {
  const { mesh, state } = failedRename();
  const fixes = overallStatus(state).troubles.flatMap(({ fixes = [] }) => fixes);
  expect(fixes[0]).toMatchObject(PREVIOUS_FILE);
  expect(fixes.filter(({ command }) => command?.includes('rollback'))).toEqual([]);
  expect(deployFile(mesh, previousFile())).toBe(true);
  expect(behind(mesh, 8080)).toEqual(['db:good-80']);
});

it('the deploy advises the same', async () => {
  const { mesh, file, results, state } = failedRename();
  const judge = createDeployWait(pairSpecsWithResults(file, results), {});
  const causes = judge(mesh.world.now, lookAt(state)).standings.filter(({ name }) => name === 's_store');
  const plan = order(mesh, { command: 'rollbackStack', stack: 's' });
  const call = async (route: string) => ({ data: route.endsWith('rollback') ? plan : [{ kind: 'stack' }] });
  const advice = await rollbackAdvice({ call } as unknown as Context, 's', results, causes);
  expect(advice).toMatchObject({ name: undefined, fix: PREVIOUS_FILE });
});
