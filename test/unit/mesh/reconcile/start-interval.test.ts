/** `start_interval` turns the early checks off, also on an engine that drops it (rule C89). */
import { expect, it } from 'vitest';
import { planEarlyHealthCheck } from '../../../../protocol/reconcile/containers/early-check.ts';
import { running } from '../../../../sim/engine/engine.ts';
import { runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { release, releaseMesh, service } from '../releases.ts';

it.each([
  [undefined, true],
  [1e9, false],
])('with a start_interval of %s, a container is checked early: %s', (StartInterval, isChecked) => {
  const mesh = releaseMesh(1);
  const host = mesh.hosts[0]!;
  const healthcheck = { Test: ['CMD', 'true'] };
  const spec = service('web:slow-60');
  spec.TaskTemplate.ContainerSpec.Healthcheck = { ...healthcheck, ...(StartInterval && { StartInterval }) };
  release(mesh, host, [spec]);
  runFor(mesh, 10_000);
  const seen = { ...running(host.engine)[0]!, healthcheck };
  expect(planEarlyHealthCheck(stateOf(host), seen) !== null).toBe(isChecked);
});
