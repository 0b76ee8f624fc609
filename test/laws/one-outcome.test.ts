/** Every command that waits names the problems that `shoal status` shows, in the same words (rule C59). */
import { expect, it } from 'vitest';
import { problemsOf, warningsOf } from '../../cli/base/words/end-words.ts';
import { RESTART_WATCH } from '../../cli/base/words/restarting.ts';
import type { DeployResult, Wanted } from '../../protocol/base/contract/results.ts';
import { createRandom, nextBelow } from '../../protocol/base/random.ts';
import { wantedOf } from '../../protocol/base/wait/standing.ts';
import { createTrialWait } from '../../protocol/base/wait/trial.ts';
import { createWait } from '../../protocol/base/wait/waiting.ts';
import { statusOf } from '../../protocol/views/overview/status.ts';
import { type ImageModel, running } from '../../sim/engine/engine.ts';
import { die } from '../../sim/engine/hands.ts';
import { commandOk, type Mesh, runFor, stateOf } from '../../sim/mesh/mesh.ts';
import { lookAt } from '../unit/mesh/deploy-and-wait.ts';
import { release, releaseMesh, service } from '../unit/mesh/releases.ts';
import { hostOf } from '../unit/mesh/scenario.ts';

const SEEDS = Array.from({ length: Number(process.env['SHOAL_TEST_SEEDS'] ?? 12) }, (_, seed) => seed);
const COMMANDS = ['deploy', 'update', 'rollback', 'restart'] as const;

function expectAgreement(mesh: Mesh, wanted: Wanted[], limits: Parameters<typeof createWait>[1]): void {
  const state = stateOf(hostOf(mesh, 1));
  const judge = createWait(wanted, limits);
  let end = judge(mesh.world.now, lookAt(state));
  while (!end.isOver) {
    runFor(mesh, 500);
    end = judge(mesh.world.now, lookAt(state));
  }
  const status = statusOf(state);
  const named = problemsOf(end.standings);
  expect(end.standings).toMatchObject([{ isDone: false }]);
  expect(named).not.toEqual([]);
  expect(named.toSorted((a, b) => a.key.localeCompare(b.key))).toMatchObject(
    status.troubles.toSorted((a, b) => a.key.localeCompare(b.key)),
  );
  expect(warningsOf(end.standings)).toEqual([]);
  expect(createTrialWait()(0, status)).toBe(end.standings[0]?.outcome?.state === 'bad');
}

it.each(SEEDS)('a command and the status agree on a bad release: seed %i', (seed) => {
  const random = createRandom(seed);
  const command = COMMANDS[seed % COMMANDS.length]!;
  const crash = { exitMs: 500 + nextBelow(random, 3_000), exitCode: 1 };
  const faults = [crash, { ...crash, isOutOfMemory: true }, { refusal: 'no such program' }];
  const models: Record<string, Partial<ImageModel>> = {};
  const mesh = releaseMesh(1 + nextBelow(random, 2), { seed, image: (name) => models[name] ?? {} });
  const host = hostOf(mesh, 1);
  const replicas = 1 + nextBelow(random, 2);
  const UpdateConfig = { FailureAction: nextBelow(random, 2) ? 'pause' : 'rollback' } as const;
  const specOf = (image: string) => ({ ...service(image, replicas), UpdateConfig });
  for (const image of ['app:1', 'app:2']) {
    release(mesh, host, [specOf(image)]);
    runFor(mesh, 30_000);
  }
  const image = { deploy: 'app:3', update: 'app:3', rollback: 'app:1', restart: 'app:2' }[command];
  models[image] = faults[nextBelow(random, faults.length)]!;
  const specs = [specOf(image)];

  if (command === 'deploy')
    return expectAgreement(mesh, wantedOf(specs, release(mesh, host, specs)), { domains: 'all' });
  if (command === 'restart') {
    for (const { engine } of mesh.hosts) for (const { name } of running(engine)) die(engine, name, 1);
    return expectAgreement(mesh, wantedOf(specs, release(mesh, host, specs)), {
      ...RESTART_WATCH,
      tasks: ['app.1', 'app.2'],
    });
  }
  const input =
    command === 'update' ? { command, service: 'app', change: { image } } : { command, service: 'app' };
  const { result } = commandOk(mesh, host, input);
  expectAgreement(mesh, wantedOf(specs, [Object(result).data as DeployResult]), {});
});
