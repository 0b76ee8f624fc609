/**
 * A task keeps its container through stops, starts and restarts in place, while its definition and host are
 * the same (rule C70).
 */
import { expect, it } from 'vitest';
import { type AddressRange, parseAddressRange } from '../../protocol/base/addresses/range.ts';
import type { ServiceSpec } from '../../protocol/base/contract/spec.ts';
import type { Command } from '../../protocol/base/input.ts';
import { randomBelow } from '../../protocol/base/random.ts';
import { splitClaimId } from '../../protocol/base/slot.ts';
import { running } from '../../sim/engine/engine.ts';
import { die, stopByHand, takeAway } from '../../sim/engine/hands.ts';
import { boot, cutPower } from '../../sim/machine/host.ts';
import {
  alive,
  commandOk,
  createMesh,
  deploy,
  type Mesh,
  runFor,
  serviceSpec,
  stateOf,
} from '../../sim/mesh/mesh.ts';

const SEEDS = Array.from({ length: Number(process.env['SHOAL_TEST_SEEDS'] ?? 3) }, (_, at) => at + 1);
const SETTLE_MS = 15_000;
const names = ['app'];

const draw = (mesh: Mesh, below: number): number => randomBelow(mesh.hosts[0]!.engine.world.random, below);
const pick = <T>(mesh: Mesh, all: T[]): T => all[draw(mesh, all.length)]!;
const give = (mesh: Mesh, command: Command) => commandOk(mesh, mesh.hosts[0]!, command);

const tasksOf = ({ hosts }: Mesh) =>
  hosts
    .flatMap((host) => running(host.engine).map((seen) => ({ ...seen, ...splitClaimId(seen.claim), host })))
    .filter(({ name }) => name.startsWith('app.'));
type Task = ReturnType<typeof tasksOf>[number];

function drawSpec(mesh: Mesh): ServiceSpec {
  const Mounts = pick(mesh, [
    [],
    [{ Type: 'volume', Source: 'data', Target: '/data' }],
    [{ Type: 'volume', Target: '/data' }],
  ]);
  const RestartPolicy = { Condition: pick(mesh, ['any', 'on-failure']) };
  const spec = serviceSpec('app', 1 + draw(mesh, 3), {
    TaskTemplate: { ContainerSpec: { Image: 'app:1', Mounts }, RestartPolicy } as ServiceSpec['TaskTemplate'],
  });
  return draw(mesh, 4) === 0 ? { ...spec, Mode: { Global: {} } } : spec;
}

/** Returns the tasks that must get a new container. */
type Step = (mesh: Mesh, one: Task, all: Task[], spec: ServiceSpec) => Task[];

const whileStopped =
  (step: Step): Step =>
  (mesh, ...rest) => {
    give(mesh, { command: 'stop', names });
    runFor(mesh, SETTLE_MS);
    expect(tasksOf(mesh)).toHaveLength(0);
    const renewed = step(mesh, ...rest);
    runFor(mesh, SETTLE_MS);
    give(mesh, { command: 'start', names });
    return renewed;
  };

const STEPS: Record<string, Step> = {
  'start during the stop': (mesh) => {
    for (const command of ['stop', 'start', 'stop', 'start'] as const) {
      give(mesh, { command, names });
      runFor(mesh, draw(mesh, 3_500));
    }
    return [];
  },
  'other tasks arrive': whileStopped((mesh) => {
    deploy(mesh, mesh.hosts[0]!, serviceSpec('other', 1 + draw(mesh, 3)));
    return [];
  }),
  reboot: whileStopped((mesh, { host }) => {
    cutPower(host);
    runFor(mesh, draw(mesh, SETTLE_MS));
    boot(host);
    return [];
  }),
  prune: whileStopped((_, one) => {
    takeAway(one.host.engine, one.name);
    return [one];
  }),
  'the container cannot start': whileStopped((_, one) => {
    one.host.engine.containers.get(one.name)!.plan.image = 'broken';
    return [one];
  }),
  rm: whileStopped((mesh, _, all) => {
    give(mesh, { command: 'stop', names, remove: true });
    runFor(mesh, SETTLE_MS);
    expect(all.some(({ host, name }) => host.engine.containers.has(name))).toBe(false);
    return all;
  }),
  'new definition': whileStopped((mesh, _, all, spec) => {
    const changed = structuredClone(spec);
    changed.TaskTemplate.ContainerSpec.Env = [`AT=${mesh.world.now}`];
    deploy(mesh, mesh.hosts[0]!, changed);
    return all;
  }),
  'restore of the stack': whileStopped((mesh, _, all) => {
    const { spec } = [...stateOf(mesh.hosts[0]!).services.values()].find(({ name }) => name === 'app')!;
    deploy(mesh, mesh.hosts[0]!, { ...spec, Labels: { 'shoal.stopped': 'restored' } });
    return all;
  }),
  'restart in place': (mesh, { host, slot }) => {
    const starts = host.engine.started.length;
    commandOk(mesh, host, { command: 'restartTask', slot, keep: true });
    runFor(mesh, SETTLE_MS);
    expect(host.engine.started).toHaveLength(starts + 1);
    return [];
  },
  restart: (mesh, one) => {
    commandOk(mesh, one.host, { command: 'restartTask', slot: one.slot });
    return [one];
  },
  crash: (_, one) => {
    die(one.host.engine, one.name, 1);
    return [];
  },
  'exit with 0 after a stop signal': (_, one) => {
    stopByHand(one.host.engine, one.name);
    return [];
  },
};

it.each(SEEDS)('only a cause gives a task a new container: seed %i', (seed) => {
  const image = (name: string) => ({ stopCode: 0, refusal: name === 'broken' ? 'no such network' : null });
  const mesh = createMesh({
    hosts: 1 + (seed % 3),
    seed,
    image,
    range: parseAddressRange('10.208.0.0/16') as AddressRange,
  });
  runFor(mesh, SETTLE_MS);
  const spec = drawSpec(mesh);
  deploy(mesh, mesh.hosts[0]!, spec);
  // Hosts that have just joined may still take tasks from each other.
  runFor(mesh, 4 * SETTLE_MS);
  const left = Object.entries(STEPS);
  while (left.length > 0) {
    const [name, step] = left.splice(draw(mesh, left.length), 1)[0]!;
    const before = tasksOf(mesh);
    const renewed = step(mesh, pick(mesh, before), before, spec);
    runFor(mesh, SETTLE_MS);
    const identity = ({ host, id, name, address }: Task): string => `${host.name} ${id} ${name} ${address}`;
    const after = tasksOf(mesh).map(identity);
    const lost = before.map(identity).filter((one) => !after.includes(one));
    expect(after, name).toHaveLength(before.length);
    expect(lost, name).toEqual(renewed.map(identity));
  }
});

it('a task whose host is away starts elsewhere and says so, and never returns to its older container', () => {
  const mesh = createMesh({ hosts: 3 });
  const order = (command: 'stop' | 'start'): void => {
    commandOk(mesh, alive(mesh)[0]!, { command, names });
    runFor(mesh, SETTLE_MS);
  };
  deploy(mesh, mesh.hosts[0]!, serviceSpec('app', 1));
  runFor(mesh, SETTLE_MS);
  const first = tasksOf(mesh)[0]!;
  order('stop');
  cutPower(first.host);
  runFor(mesh, SETTLE_MS);
  order('start');
  const second = tasksOf(mesh)[0]!;
  order('stop');
  boot(first.host);
  runFor(mesh, SETTLE_MS);
  order('start');
  expect(tasksOf(mesh).map(({ name }) => name)).toEqual([second.name]);
  const events = second.host.agent!.process.events.filter(({ kind }) => kind === 'task.recreated');
  expect(events).toMatchObject([{ detail: first.name }]);
});
