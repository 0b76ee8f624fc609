/** Deploys that meet a stop, or lack a variable. */

import { expect, it } from 'vitest';
import { commandOk, runFor } from '../../../../sim/mesh/mesh.ts';
import { deployAndWait } from '../deploy-and-wait.ts';
import { imagesOf, release, releaseMesh, service, shop } from '../releases.ts';
import { hostOf } from '../scenario.ts';
import { deploying, spec, usersMesh } from '../users.ts';

it('a deploy fails if another command stops its services', () => {
  const mesh = releaseMesh(1);
  const stop = () => void commandOk(mesh, hostOf(mesh, 1), { command: 'stop', names: ['app', 'migrate'] });
  const { isGood, text } = deployAndWait(mesh, shop('ok-9', '1'), {}, stop);
  expect([isGood, text]).toEqual([false, expect.stringContaining('has stopped it')]);
  expect(deployAndWait(mesh, shop('ok-9', '1')).isGood).toBe(true);
});

it('the new migration of a stopped stack waits for its database', () => {
  const mesh = releaseMesh(2);
  const stack = (tag: string) => [service('db:slow-20'), service(`migrate:${tag}`, 1, 'db:service_healthy')];
  for (const tag of ['ok-1', 'ok-2']) deployAndWait(mesh, stack(tag));
  commandOk(mesh, hostOf(mesh, 1), { command: 'stop', names: ['db', 'migrate'] });
  runFor(mesh, 30_000);
  release(mesh, hostOf(mesh, 1), stack('ok-60'));
  runFor(mesh, 15_000);
  expect(imagesOf(mesh, 'migrate')).toEqual([]);
  runFor(mesh, 20_000);
  expect(imagesOf(mesh, 'migrate')).toEqual(['migrate:ok-60']);
});

it('an empty label takes no domain offline', () => {
  const { tell } = usersMesh(1);
  const at = (name: string, host: string) => spec(name, {}, { Labels: { 'shoal.host': host } });
  expect(tell(deploying('s', [at('s_a', 'a.test'), at('s_b', '')]))).toBe('');
  expect(tell(deploying('s', [at('s_a', ''), at('s_b', '')]))).toContain('a.test would go offline');
  expect(tell(deploying('s', [at('s_a', ''), at('s_b', 'a.test')]))).toBe('');
  expect(tell(deploying('s', [spec('s_a'), spec('s_b')]))).toBe('');
});
