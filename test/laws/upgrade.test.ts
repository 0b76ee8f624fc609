/**
 * The law of upgrades (rule K6). While a member runs an older release, no sequence of commands on the
 * upgraded hosts starts a container that nobody had asked for before. The mesh still scales and heals, and
 * the printed fix allows deploys again.
 */
import { expect, it } from 'vitest';
import { createRandom, type Random, randomBelow } from '../../protocol/base/random.ts';
import { running } from '../../sim/engine/engine.ts';
import { runningPlans } from '../../sim/engine/writers.ts';
import { renew } from '../../sim/faults/upgrade.ts';
import { cutPower, type Host } from '../../sim/machine/host.ts';
import {
  alive,
  command,
  commandOk,
  deploy,
  hostNamed,
  type Mesh,
  runFor,
  runUntilTrue,
  serviceSpec,
} from '../../sim/mesh/mesh.ts';
import { pick } from '../../sim/run/event.ts';
import { NAMES } from '../../sim/workload/command.ts';
import { OPERATIONS } from '../../sim/workload/index.ts';
import { withFindings } from '../../sim/workload/search.ts';
import { hostOf, readyMesh } from '../unit/mesh/scenario.ts';

const FIRST_SEED = Number(process.env['SHOAL_TEST_SEED'] ?? 1);
const SEEDS = Array.from(
  { length: Number(process.env['SHOAL_TEST_SEEDS'] ?? 4) },
  (_, at) => FIRST_SEED + at,
);
const COMMANDS = 40;
const IMAGE = 'before:upgrade';
/** These would end the upgrade, or leave nothing to look at. */
const LEFT_OUT = ['removeHost', 'leave', 'removeServices', 'setAvailability'];

const specOf = (name: string, Image: string) =>
  serviceSpec(name, 2, { TaskTemplate: { ContainerSpec: { Image } } });
const imagesIn = (mesh: Mesh): string[] =>
  alive(mesh).flatMap(({ engine }) => runningPlans(engine).map(({ image }) => image));

/** Gives the commands of the simulator's operators to the upgraded hosts. */
function giveCommands(mesh: Mesh, random: Random, upgraded: Host[]): void {
  for (let given = 0; given < COMMANDS; given++) {
    for (const { args } of pick(random, Object.values(OPERATIONS)).draw(mesh, random)) {
      if (!args.command || LEFT_OUT.includes(args.command.command)) continue;
      const host = pick(random, upgraded);
      command(mesh, host, withFindings(mesh, host, args.command));
    }
    runFor(mesh, randomBelow(random, 500));
    expect(imagesIn(mesh).filter((image) => image !== IMAGE)).toEqual([]);
  }
}

function refusalOfDeploy(mesh: Mesh, host: Host): string {
  const services = [specOf('after', 'after:upgrade')];
  const answer = command(mesh, host, { command: 'deploy', stack: null, services });
  runUntilTrue(mesh, 10_000, () => answer.result !== null);
  return answer.result?.ok === false ? answer.result.failure.message : '';
}

function runPrintedFixes(mesh: Mesh, host: Host, refusal: string): void {
  for (const [, verb, words = ''] of refusal.matchAll(/`shoal host (rm|upgrade) ([^`]+)`/g)) {
    const [first = '', ...others] = words.split(' ');
    if (verb === 'rm') commandOk(mesh, host, { command: 'removeHost', host: first, others });
    else for (const name of [first, ...others]) renew(hostNamed(mesh, name)!);
  }
}

it.each(SEEDS)('seed %i', (seed) => {
  const random = createRandom(seed);
  const mesh = readyMesh(4, { seed, older: ['h1', 'h2', 'h3', 'h4'] });
  const [first, last] = [hostOf(mesh, 1), hostOf(mesh, 4)];
  deploy(mesh, first, ...NAMES.map((name) => specOf(name, IMAGE)));
  runFor(mesh, 10_000);
  const upgraded = mesh.hosts.slice(0, 1 + randomBelow(random, 3));
  for (const host of upgraded) renew(host);
  runFor(mesh, 10_000);
  if (seed % 2 === 0) cutPower(last);

  giveCommands(mesh, random, upgraded);
  for (const service of NAMES) commandOk(mesh, first, { command: 'scale', service, replicas: 3 });
  runUntilTrue(mesh, 90_000, () => alive(mesh).flatMap(({ engine }) => running(engine)).length === 12);
  expect(new Set(imagesIn(mesh))).toEqual(new Set([IMAGE]));

  runFor(mesh, 10_000);
  runPrintedFixes(mesh, first, refusalOfDeploy(mesh, first));
  runFor(mesh, 15_000);
  expect(refusalOfDeploy(mesh, first)).toBe('');
  runUntilTrue(mesh, 30_000, () => imagesIn(mesh).includes('after:upgrade'));
});
