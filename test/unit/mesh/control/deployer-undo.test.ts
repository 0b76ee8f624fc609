/** An undo needs no right, so a deployer must gain nothing by one (rule A7). */

import { expect, it } from 'vitest';
import type { Command } from '../../../../protocol/base/input.ts';
import { runFor } from '../../../../sim/mesh/mesh.ts';
import { CI, deploying, PRIVILEGED, spec, usersMesh } from '../users.ts';

const web = (container = {}, rest = {}) => spec('shop_web', container, rest);
const update = (change: object): Command => ({ command: 'update', service: 'shop_web', change });

function scene(...files: ReturnType<typeof spec>[][]) {
  const broken = new Set(['web:bad']);
  const world = usersMesh(1, { image: (name) => (broken.has(name) ? { exitMs: 200, exitCode: 1 } : {}) });
  for (const file of files) {
    runFor(world.mesh, 60_000);
    expect(world.tell(deploying('shop', file))).toBe('');
  }
  return { ...world, broken };
}

it.each([{ force: true }, { image: 'web:bad' }])(
  'the undo of %j leads to the release that was serving, not to a privileged one before it',
  (change) => {
    const { mesh, tell, held, broken } = scene([web(PRIVILEGED)], [web({ Image: 'web:2' })]);
    runFor(mesh, 60_000);
    const serving = held('shop_web')!.spec.TaskTemplate.ContainerSpec;
    broken.add('web:2');
    expect(tell(update(change), CI)).toBe('');
    runFor(mesh, 120_000);
    expect(held('shop_web')?.back).toBeDefined();
    expect(held('shop_web')?.spec.TaskTemplate.ContainerSpec).toEqual(serving);
  },
);

it('a deployer cannot update a service whose way back is privileged, even once its old tasks are gone', () => {
  const failing = web({ Image: 'web:bad' }, { UpdateConfig: { FailureAction: 'continue' } });
  const { mesh, tried } = scene([web(PRIVILEGED)], [failing]);
  runFor(mesh, 120_000);
  expect(tried(deploying('shop', [web({ Image: 'web:3' })]))).toContain('`privileged`');
});

it.each<Command>([
  update({ image: 'web:bad' }),
  { command: 'stop', names: ['shop_web'] },
  { command: 'rollback', service: 'shop_web' },
])("a deployer's $command waits for an admin's deploy that changes a privileged service", (command) => {
  const file = (tag: number) => [
    web({ Image: `web:${tag}` }),
    spec('shop_vpn', { ...PRIVILEGED, Image: `vpn:${tag}` }),
  ];
  const { mesh, tried } = scene(file(1), file(2));
  expect(tried(command)).toContain('may not take over the deploy that is changing shop_vpn');
  runFor(mesh, 60_000);
  expect(tried(command)).toBe('');
});

it("a deployer takes over an admin's deploy that leaves the privileged service as it is", () => {
  const file = (tag: number) => [web({ Image: `web:${tag}` }), spec('shop_vpn', PRIVILEGED)];
  expect(scene(file(1), file(2)).tried(update({ image: 'web:3' }))).toBe('');
});
