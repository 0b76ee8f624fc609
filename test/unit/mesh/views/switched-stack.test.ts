/** A stack serves after a recovery or a failover only if all its services work. */
import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { switchedStackProgress } from '../../../../protocol/views/release/switched-stack.ts';
import type { ImageModel } from '../../../../sim/engine/model.ts';
import { commandOk, runFor, stateOf } from '../../../../sim/mesh/mesh.ts';
import { hostOf, readyMesh } from '../scenario.ts';
import { deploying, spec } from '../users.ts';

const CHECKED = { Healthcheck: { Test: ['CMD', 'true'], Interval: 1e9 } };
const GLOBAL = { Mode: { Global: {} } };
const worker = (container = {}, rest = {}) => spec('shop_worker', { Image: 'worker', ...container }, rest);

/** Returns what the stack waits for in each half second of a minute. */
function waitsOf(service: ServiceSpec, image: Partial<ImageModel>): (string | null)[] {
  const mesh = readyMesh(1, {
    image: (name) => (name.startsWith('worker') ? image : {}),
    tunables: { laterTaskMs: 5_000 },
  });
  const host = hostOf(mesh, 1);
  commandOk(mesh, host, deploying('shop', [spec('shop_web'), service], { exact: true }));
  return Array.from({ length: 120 }, () => {
    runFor(mesh, 500);
    return switchedStackProgress(stateOf(host), 'shop').waitsFor;
  });
}

it.each<[string, ServiceSpec, Partial<ImageModel>]>([
  ['a global service never becomes healthy', worker(CHECKED, GLOBAL), { healthyMs: null }],
  ['a task without a check crashes soon after each start', worker(), { exitMs: 3_000, exitCode: 1 }],
])('a stack never serves if %s', (_, service, image) => {
  const waits = waitsOf(service, image);
  expect(waits).not.toContain(null);
  expect(waits.at(-1)).toContain('shop_worker');
});

it('a service that keeps crashing does not count as working between two crashes', () => {
  const waits = waitsOf(worker(CHECKED), { healthyMs: 500, exitMs: 8_000, exitCode: 1 });
  expect(waits.slice(-30)).not.toContain(null);
});

it.each<[string, ServiceSpec, Partial<ImageModel>]>([
  ['a global service', worker({}, GLOBAL), {}],
  ['a finished global job', worker({}, { Mode: { GlobalJob: {} } }), { exitMs: 1_000, exitCode: 0 }],
  ['a worker that ends on purpose after each piece of work', worker(), { exitMs: 1_000, exitCode: 0 }],
])('a stack with %s serves', (_, service, image) => {
  expect(waitsOf(service, image)).toContain(null);
});
