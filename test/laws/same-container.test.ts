/** A task keeps its container through crashes and reboots of any kind (rule C70). */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseAddressRange } from '../../protocol/base/addresses/range.ts';
import { die, type ImageModel, running, startEngine, stopEngine } from '../../sim/engine/engine.ts';
import { boot, cutPower, type Host, killAgent, startAgent } from '../../sim/machine/host.ts';
import { deploy, type Mesh, runFor, runUntilTrue, serviceSpec } from '../../sim/mesh/mesh.ts';
import { atRest, hostOf, idsOf, readyMesh } from '../unit/mesh/scenario.ts';
import { shutDown } from '../unit/mesh/shutdown.ts';
import { draw } from './projects.ts';

function crash({ engine }: Host, pick: number, exitCode: number): void {
  const all = running(engine);
  die(engine, all[pick % all.length]!.name, exitCode);
}

function powerOn(host: Host): void {
  boot(host);
  startAgent(host);
}

const ACCIDENTS: Record<string, (mesh: Mesh, host: Host, pick: number) => void> = {
  crash: (_, host, pick) => crash(host, pick, 1),
  'clean exit': (_, host, pick) => crash(host, pick, 0),
  'crash without an agent'(mesh, host, pick) {
    killAgent(host);
    crash(host, pick, 137);
    runFor(mesh, 1_000);
    startAgent(host);
  },
  'power cut'(_, host) {
    cutPower(host);
    powerOn(host);
  },
  'power cut after a crash'(mesh, host, pick) {
    crash(host, pick, 1);
    runFor(mesh, pick);
    cutPower(host);
    powerOn(host);
  },
  reboot(mesh, host) {
    shutDown(mesh, host);
    powerOn(host);
  },
  'restart of the engine'(mesh, { engine }) {
    stopEngine(engine, 'stopped');
    runFor(mesh, 2_000);
    startEngine(engine);
  },
};

const accidents = fc.array(
  fc.record({ kind: fc.constantFrom(...Object.keys(ACCIDENTS)), pick: fc.nat(600) }),
  {
    minLength: 5,
    maxLength: 5,
  },
);

it.each([1, 2, 3, 4, 5, 6, 7, 8])(
  'the same containers run after each accident, with seed %i',
  async (seed) => {
    const range = seed % 2 === 0 ? { range: parseAddressRange('10.208.0.0/21')! } : {};
    const mesh = readyMesh(1, { seed, ...range });
    const host = hostOf(mesh, 1);
    deploy(mesh, host, serviceSpec('web', 2), serviceSpec('queue', 1));
    atRest(mesh, 30_000, 12_000);
    const before = idsOf(mesh);
    for (const { kind, pick } of await draw(accidents, seed)) {
      ACCIDENTS[kind]!(mesh, host, pick);
      runFor(mesh, 45_000);
      expect(idsOf(mesh), kind).toEqual(before);
      expect(host.engine.containers.size, kind).toBe(before.length);
    }
  },
);

const outages = fc.record({
  exitMs: fc.constantFrom(50, 500, 5_000),
  hasCheck: fc.boolean(),
});

async function afterOutage(starts: number, whenReused: number | null) {
  const { exitMs, hasCheck } = await draw(outages, starts);
  const model: Partial<ImageModel> = { whenReused };
  const mesh = readyMesh(1, { seed: starts, image: () => model });
  const host = hostOf(mesh, 1);
  const Healthcheck = { Test: ['CMD', 'true'], Interval: 3e9 };
  const ContainerSpec = { Image: 'web', ...(hasCheck && { Healthcheck }) };
  deploy(mesh, host, serviceSpec('web', 1, { TaskTemplate: { ContainerSpec } }));
  atRest(mesh, 30_000, 12_000);
  const before = idsOf(mesh);
  Object.assign(model, { exitMs, exitCode: 1 });
  crash(host, 0, 137);
  const { started } = host.engine;
  runUntilTrue(
    mesh,
    3_600_000,
    () => started.length >= starts,
    () => `${started.length} starts`,
  );
  model.exitMs = null;
  runFor(mesh, 600_000);
  return { before, after: idsOf(mesh) };
}

/** Each of these starts comes after the first try of a new container. */
const STARTS = [5, 6, 7, 8, 9, 10, 11, 12];

it.each(STARTS)('an outage elsewhere leaves a task its container, after %i starts', async (starts) => {
  const { before, after } = await afterOutage(starts, null);
  expect(after).toEqual(before);
});

it.each(STARTS)('a server beside its stale pid file outlives an outage of %i starts', async (starts) => {
  const { after } = await afterOutage(starts, 1);
  expect(after).toHaveLength(1);
});
