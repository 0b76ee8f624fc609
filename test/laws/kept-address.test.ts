/**
 * A task that stops first and stays on its host keeps its address (rule L14). The oracle reads the engine's
 * containers.
 */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseAddressRange } from '../../protocol/base/addresses/range.ts';
import { splitClaimId } from '../../protocol/base/slot.ts';
import { die, type ImageModel, running } from '../../sim/engine/engine.ts';
import { boot, cutPower, killAgent, startAgent } from '../../sim/machine/host.ts';
import { commandOk, runFor, runUntilTrue } from '../../sim/mesh/mesh.ts';
import { imagesOf, release, service } from '../unit/mesh/releases.ts';
import { hostOf, readyMesh } from '../unit/mesh/scenario.ts';
import { draw, SEEDS } from './projects.ts';

const range = parseAddressRange('10.208.0.0/21')!;
const FAULTS: Record<string, Partial<ImageModel>> = {
  'app:exits': { exitMs: 300, exitCode: 1 },
  'app:refused': { refusal: 'no such program' },
};
const EVENTS = ['update', 'restart', 'crash', 'reboot', 'upgrade', 'exits', 'refused'] as const;
const story = fc.record({
  replicas: fc.integer({ min: 1, max: 3 }),
  parallelism: fc.integer({ min: 0, max: 2 }),
  events: fc.shuffledSubarray([...EVENTS], { minLength: EVENTS.length }),
});
const cases = SEEDS.flatMap((seed) => ['a volume', 'stop-first'].map((cause) => ({ seed, cause })));

it.each(cases)('a task with $cause keeps its address, with seed $seed', async ({ seed, cause }) => {
  const { replicas, parallelism, events } = await draw(story, seed);
  const mesh = readyMesh(1, { range, seed, image: (name) => FAULTS[name] ?? {} });
  const host = hostOf(mesh, 1);
  const tasks = () => running(host.engine).map((one) => ({ ...one, ...splitClaimId(one.claim) }));
  const addresses = () => Object.fromEntries(tasks().map(({ slot, address }) => [slot, address]));
  let version = 0;
  function ship(image: string): void {
    const spec = service(image, replicas);
    if (cause === 'stop-first') spec.UpdateConfig = { Order: 'stop-first', Parallelism: parallelism };
    else
      spec.TaskTemplate.ContainerSpec['Mounts'] = [
        { Type: 'volume', Source: 'data{{.Task.Slot}}', Target: '/data' },
      ];
    release(mesh, host, [spec]);
  }
  function update(): void {
    const image = `app:${++version}`;
    ship(image);
    runUntilTrue(
      mesh,
      300_000,
      () => imagesOf(mesh, 'app').filter((one) => one === image).length === replicas,
    );
  }
  function fail(image: string): void {
    ship(image);
    runFor(mesh, 20_000);
    expect(first, image).toMatchObject(addresses());
    update();
  }
  const acts = {
    update,
    restart: () => commandOk(mesh, host, { command: 'restartTask', slot: tasks()[0]!.slot }),
    crash: () => die(host.engine, tasks()[0]!.name, 1),
    reboot() {
      cutPower(host);
      boot(host);
    },
    upgrade() {
      killAgent(host);
      host.disk.meta = { ...host.disk.meta, lastSlots: undefined };
      startAgent(host);
    },
    exits: () => fail('app:exits'),
    refused: () => fail('app:refused'),
  };
  update();
  runFor(mesh, 20_000);
  const first = addresses();
  expect(new Set(Object.values(first)).size).toBe(replicas);
  for (const event of events) {
    acts[event]();
    runFor(mesh, 30_000);
    expect(addresses(), event).toEqual(first);
  }
});
