/** A failed rename brings the old service back, also if nobody has waited (rule C92). */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { overallStatus } from '../../../../protocol/views/overview/status.ts';
import { runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { begin, behind, containersOf, deployFile, namesIn, order, service, start } from './stack.ts';

function withData(image: string): ServiceSpec {
  const spec = service(image, 8080);
  const Mounts = [{ Type: 'volume', Source: 'data', Target: '/data' }];
  Object.assign(spec.TaskTemplate.ContainerSpec, { Mounts });
  return spec;
}

const previousFile = () => [withData('db:good-80'), service('web:one-80')];

it('the old service starts again, and the advised rollback takes back the rest', () => {
  const mesh = start(...previousFile());
  begin(mesh, [withData('store:bad-80'), service('web:two-80')]);
  runFor(mesh, 120_000);
  const troubles = () => overallStatus(stateOf(mesh.hosts[0]!)).troubles;
  expect(behind(mesh, 8080)).toEqual(['db:good-80']);
  expect(troubles()).toMatchObject([{ kind: 'rolled-back', rollback: { type: 'stack' } }]);
  order(mesh, { command: 'rollbackStack', stack: 's' });
  runFor(mesh, 60_000);
  const images = containersOf(mesh).map(({ plan }) => plan.image);
  expect([images.sort(), troubles()]).toEqual([['db:good-80', 'web:one-80'], []]);
  expect(deployFile(mesh, previousFile())).toBe(true);
  expect([behind(mesh, 8080), namesIn(mesh)]).toEqual([['db:good-80'], ['s_db', 's_web']]);
});
