/** The replicas of a small service overlap their monitoring periods, and are no less safe (rule C97). */

import { expect, it } from 'vitest';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import type { ImageModel } from '../../../../sim/engine/model.ts';
import { runFor } from '../../../../sim/mesh/mesh.ts';
import { behind, containersOf, deployFile, overlayMesh, service } from './stack.ts';

const [OLD, NEW] = ['web:old-80', 'web:new-80'];
const ONE_BY_ONE = { UpdateConfig: { Parallelism: 1 } };

/**
 * Updates three replicas, and counts twice a second the new containers that get requests, and the old ones.
 */
function update(more: Partial<ServiceSpec>, next: Partial<ImageModel> = {}) {
  const mesh = overlayMesh({
    image: (name) => ({ listens: { ports: [80], afterMs: 500 }, ...(name === NEW && next) }),
  });
  const web = (image: string) => service(image, 8080, { Mode: { Replicated: { Replicas: 3 } }, ...more });
  deployFile(mesh, [web(OLD)]);
  runFor(mesh, 15_000);
  const looks: { serving: number; old: number }[] = [];
  const images = () => containersOf(mesh).map(({ plan }) => plan.image);
  const eachLook = () =>
    looks.push({
      serving: behind(mesh, 8080).filter((image) => image === NEW).length,
      old: images().filter((image) => image === OLD).length,
    });
  const hasWorked = deployFile(mesh, [web(NEW)], { eachLook });
  runFor(mesh, 30_000);
  return { hasWorked, looks, images: images() };
}

it('a sound update ends sooner than one by one', () => {
  const [fast, slow] = [update({}), update(ONE_BY_ONE)];
  expect([fast.hasWorked, fast.images]).toEqual([true, [NEW, NEW, NEW]]);
  expect(fast.looks.length).toBeLessThan(slow.looks.length * 0.75);
});

it.each([1_000, 3_000, 5_000, 7_000, 9_000])(
  'a release that crashes after %i ms stops no old container',
  (exitMs) => {
    const { hasWorked, looks, images } = update({}, { exitMs, exitCode: 1 });
    expect([hasWorked, images]).toEqual([false, [OLD, OLD, OLD]]);
    expect(Math.min(...looks.map(({ old }) => old))).toBe(3);
  },
);

it.each([1_000, 3_000, 5_000, 7_000])(
  'a release that crashes after %i ms gets requests in one replica only',
  (exitMs) => {
    const { looks } = update({}, { exitMs, exitCode: 1 });
    expect(Math.max(...looks.map(({ serving }) => serving))).toBe(1);
  },
);
