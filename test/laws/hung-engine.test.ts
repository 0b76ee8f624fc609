/**
 * A host whose engine hangs does not stop the update on the other hosts (rule C28). The oracle reads the
 * engines' containers.
 */

import { expect, it } from 'vitest';
import { hang, recover } from '../../sim/engine/engine.ts';
import { runFor } from '../../sim/mesh/mesh.ts';
import { imagesOf, release, releaseMesh, service } from '../unit/mesh/releases.ts';

/** With the shorter wait, the pull times out before the engine is known to be down. */
const CASES = [0, 1, 2].flatMap((index) => [0, 4_000].map((waitMs) => ({ index, waitMs })));

it.each(CASES)('an update passes host $index, whose engine has hung for $waitMs ms', ({ index, waitMs }) => {
  const mesh = releaseMesh(3);
  const deploy = (image: string, ms: number): void => {
    release(mesh, mesh.hosts[0]!, [{ ...service(image), Mode: { Global: {} } }]);
    runFor(mesh, ms);
  };
  // The pull of an image that the hosts have already has a short time limit.
  deploy('app:2', 10_000);
  deploy('app:1', 40_000);
  const { engine } = mesh.hosts[index]!;
  hang(engine);
  runFor(mesh, waitMs);
  deploy('app:2', 120_000);
  expect(imagesOf(mesh, 'app').toSorted()).toEqual(['app:1', 'app:2', 'app:2']);
  recover(engine);
  runFor(mesh, 90_000);
  expect(imagesOf(mesh, 'app')).toEqual(['app:2', 'app:2', 'app:2']);
});
