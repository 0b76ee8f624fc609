// Every change of routes and access rules that the core of 0.7 accepts is still accepted (rule E17).

import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { REPO } from '../../hosts/agent.ts';
import { routeChanges, STAFF } from '../../unit/mesh/network/route-changes.ts';
import { usersMesh } from '../../unit/mesh/users.ts';
import { RELEASES } from '../upgrade/released.ts';

const COMMIT = RELEASES['0.7.0'];
const hasHistory = spawnSync('git', ['cat-file', '-e', COMMIT], { cwd: REPO }).status === 0;

function releasedUsersMesh(): typeof usersMesh {
  const folder = mkdtempSync(join(tmpdir(), 'released-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  execFileSync('git', ['archive', '-o', join(folder, 'all.tar'), COMMIT], { cwd: REPO });
  execFileSync('tar', ['-xf', 'all.tar'], { cwd: folder });
  symlinkSync(join(REPO, 'node_modules'), join(folder, 'node_modules'));
  return createRequire(import.meta.url)(join(folder, 'test/unit/mesh/users.ts')).usersMesh;
}

it.skipIf(!hasHistory)('a change that 0.7 accepts is accepted', () => {
  const releasedMesh = releasedUsersMesh();
  let accepted = 0;
  for (const seed of [1, 2, 3]) {
    const [released, present] = [releasedMesh(1), usersMesh(1)];
    for (const { command, user } of [{ command: STAFF, user: undefined }, ...routeChanges(seed, 150)]) {
      if (released.tell(command, user) !== '') continue;
      expect(present.tell(command, user), `seed ${seed}: ${JSON.stringify(command)}`).toBe('');
      accepted++;
    }
  }
  expect(accepted).toBeGreaterThan(100);
});
