import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { openEngine } from '../../agent/drivers/engine/engine.ts';
import { stopOwnContainers, withStopOnlyMode } from '../../agent/loop/retire.ts';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import type { ContainerPlan, EngineEvent, EngineOp } from '../../protocol/base/engine.ts';
import { deploy, serviceSpec, stateOf } from '../../sim/mesh/mesh.ts';
import { atRest, hostOf, readyMesh } from './mesh/scenario.ts';

it('a host that leaves gives each container its own stop grace, but at most 100 s', async () => {
  const mesh = readyMesh(1);
  const host = hostOf(mesh, 1);
  const ending = (name: string, more: { StopGracePeriod?: number }): ServiceSpec =>
    serviceSpec(name, 1, { TaskTemplate: { ContainerSpec: { Image: 'web:1', ...more } } });
  deploy(
    mesh,
    host,
    ending('usual', {}),
    ending('slow', { StopGracePeriod: 60e9 }),
    ending('endless', { StopGracePeriod: 3600e9 }),
  );
  atRest(mesh, 10_000);
  const state = stateOf(host);
  const graces = new Map<string | undefined, number>();
  const engine = {
    retire: () => new Map(),
    perform: (op: EngineOp) => {
      if (op.op !== 'stop') return;
      graces.set(op.name.split('.')[0], op.graceMs);
      state.local.containers.delete(op.name);
    },
  };
  await stopOwnContainers({ engine, loop: { read: (look) => look(state) } }, () => undefined);
  expect(Object.fromEntries(graces)).toEqual({ usual: 10_000, slow: 60_000, endless: 100_000 });
});

it('a host that leaves keeps no ended containers and starts nothing, whatever its core asks for', async () => {
  const asked: EngineOp[] = [];
  const none = openEngine('none', { mesh: () => null, host: 'h1' });
  const engine = withStopOnlyMode({ ...none, perform: (op) => void asked.push(op) });
  const stop: EngineOp = { op: 'stop', name: 'web.1', claim: 'web.1|1', graceMs: 0, keep: true };
  engine.perform(stop);
  engine.retire();
  engine.perform(stop);
  engine.perform({ op: 'pull', image: 'web:1' });
  expect(asked).toEqual([stop, { ...stop, keep: false }]);
});

it('a host that leaves stops a container whose start its core has forgotten, and waits until it is gone', async () => {
  const state = stateOf(hostOf(readyMesh(1), 1));
  const asked: EngineOp[] = [];
  let report: (event: EngineEvent) => void = () => undefined;
  const engine = withStopOnlyMode({
    ...openEngine('none', { mesh: () => null, host: 'h1' }),
    start: (listener) => {
      report = listener;
    },
    perform: (op) => void asked.push(op),
  });
  engine.start(() => undefined);
  for (const name of ['late', 'failed'])
    engine.perform({ op: 'start', container: { name, claim: `${name}|1` } as ContainerPlan });
  report({ event: 'startFailed', claim: 'failed|1', reason: 'no such image' });
  const stopped = stopOwnContainers({ engine, loop: { read: (look) => look(state) } }, () => undefined);
  expect(asked.slice(2)).toMatchObject([{ op: 'stop', name: 'late', claim: 'late|1' }]);
  expect(await Promise.race([stopped, sleep(250, 'waits')])).toBe('waits');
  report({ event: 'gone', name: 'late', claim: 'late|1' });
  await stopped;
});
