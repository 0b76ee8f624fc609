/**
 * No answer of the engine is lost while an agent starts, and an unanswered operation is repeated (rule C30).
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import * as fc from 'fast-check';
import { expect, it, onTestFinished, vi } from 'vitest';
import { openNullEngine } from '../../agent/drivers/engine/none.ts';
import { withMeshImages } from '../../agent/features/images/with-mesh.ts';
import { openEngineAndImages } from '../../agent/startup/engine.ts';
import type { StartupContext } from '../../agent/startup/parts.ts';
import { readAgentSettings } from '../../agent/startup/settings.ts';
import type { EngineOp } from '../../protocol/base/engine.ts';
import { running } from '../../sim/engine/engine.ts';
import { cutPower } from '../../sim/machine/host.ts';
import { commandOk, deploy, runFor, runUntilTrue, serviceSpec } from '../../sim/mesh/mesh.ts';
import { plan } from '../engine/beds.ts';
import { isPullFailed, record } from '../engine/record.ts';
import { atRest, hostOf, readyMesh } from '../unit/mesh/scenario.ts';

const RUNS = { seed: 1, numRuns: Number(process.env['SHOAL_TEST_SEEDS'] ?? 2), endOnFailure: true };

/** Opens an engine with all the wrappers that an agent gives it. */
function agentsEngine(kind: string) {
  const dir = mkdtempSync(join(tmpdir(), 'shoal-answers-'));
  const url = kind === 'docker' ? `unix://${dir}/down.sock` : kind;
  const parts = {
    settings: readAgentSettings(['--data-dir', dir, '--run-dir', dir, '--engine', url], {}),
    identity: { mesh: 'mesh', host: 'host' },
    inbox: { post: () => undefined, read: null, command: null, fetchImage: null },
    log: () => undefined,
    closers: [],
  } as unknown as StartupContext;
  onTestFinished(async () => {
    for (const close of parts.closers.reverse()) await close();
    rmSync(dir, { recursive: true, force: true });
  });
  return openEngineAndImages(parts, null).engine;
}

/** Each operation has a word that its answer repeats. */
const OPERATIONS: ((word: string) => EngineOp)[] = [
  (word) => ({ op: 'look', requirements: [`path:/${word}`] }),
  (word) => ({ op: 'pull', image: word }),
  (word) => ({ op: 'pull', image: word, policy: 'mesh' }),
  (word) => ({ op: 'start', container: plan(word, 'true', { claim: word }) }),
  (word) => ({ op: 'stop', name: word, claim: word, graceMs: 0 }),
];

it.each(['none', 'process:', 'docker'])(
  'engine %s answers what it was asked before its start',
  async (kind) => {
    // This Docker is down, so a stop would be retried for ever.
    const possible = OPERATIONS.filter((make) => kind !== 'docker' || make('any').op !== 'stop');
    const orders = fc.shuffledSubarray(possible, { minLength: possible.length });
    const law = fc.property(orders, fc.nat(50), async (order, joinMs) => {
      const engine = agentsEngine(kind);
      for (const [index, make] of order.entries()) engine.perform(make(`early-${index}`));
      await sleep(joinMs);
      const { events } = record(engine);
      await vi.waitFor(() => {
        for (const index of order.keys()) expect(JSON.stringify(events)).toContain(`early-${index}`);
      }, 60_000);
    });
    await fc.assert(law, RUNS);
  },
);

it('a repeated pull joins the transfer from another host that is under way', async () => {
  const transfer = Promise.withResolvers<void>();
  const track = vi.fn(() => transfer.promise);
  const engine = withMeshImages(openNullEngine(), { track, nameAgain: async () => false } as never, track);
  const { until } = record(engine);
  const pull = () => engine.perform({ op: 'pull', image: 'built', policy: 'mesh' });
  pull();
  pull();
  transfer.resolve();
  await until('answer', isPullFailed);
  expect(track).toHaveBeenCalledOnce();
  pull();
  await expect.poll(() => track.mock.calls.length).toBe(2);
});

const clock = (image: string, replicas: number) =>
  serviceSpec('clock', replicas, {
    TaskTemplate: {
      ContainerSpec: {
        Image: image,
        Mounts: [{ Type: 'bind', Source: '/etc/localtime', Target: '/etc/localtime', ReadOnly: true }],
      },
    },
  });

const losses = fc.record({
  seed: fc.nat(1000),
  count: fc.integer({ min: 1, max: 2 }),
  replicas: fc.integer({ min: 1, max: 3 }),
  firstHostLivesMs: fc.nat(5_000),
});

const QUESTIONS = ['look', 'pull', 'start', 'stop'];
const ANSWERS = ['looked', 'pulled', 'pullFailed', 'started', 'startFailed', 'gone'];

it.each([...QUESTIONS, ...ANSWERS])(
  'the last host takes over a service and updates it, although `%s` gets lost',
  async (kind) => {
    const law = fc.property(losses, ({ seed, count, replicas, firstHostLivesMs }) => {
      const mesh = readyMesh(2, { seed });
      const last = hostOf(mesh, 2);
      const { engine } = last;
      let lost = 0;
      const loses = (what: string): boolean => what === kind && lost++ < count;
      const { report } = engine.driver!;
      engine.driver!.report = (event) => loses(event.event) || report(event);
      engine.trouble.ignores = ({ op }) => {
        engine.trouble.failing = kind === `${op}Failed` && lost < count ? 1 : 0;
        return loses(op);
      };
      const images = () => running(engine).map(({ name }) => engine.containers.get(name)?.plan.image);
      const untilOnly = (image: string) => {
        const wanted = Array(replicas).fill(image).join();
        runUntilTrue(mesh, 40 * 60_000, () => images().join() === wanted);
      };
      deploy(mesh, last, clock('clock:1', replicas));
      runFor(mesh, firstHostLivesMs);
      cutPower(hostOf(mesh, 1));
      untilOnly('clock:1');
      deploy(mesh, last, clock('clock:2', replicas));
      untilOnly('clock:2');
      commandOk(mesh, last, { command: 'removeServices', services: ['clock'] });
      runUntilTrue(mesh, 300_000, () => engine.containers.size === 0);
      atRest(mesh, 300_000);
      expect(lost).toBeGreaterThan(0);
    });
    await fc.assert(law, RUNS);
  },
);
