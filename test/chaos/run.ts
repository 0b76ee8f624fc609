// A run: rounds of steps, the end of their faults, and a calm in which the promises are judged.
import { cpSync, mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { REPO } from '../hosts/agent.ts';
import { messageOf } from '../hosts/run.ts';
import { api } from '../hosts/scenario.ts';
import { sitesOf } from '../hosts/sites/sites.ts';
import { type Calm, calm } from './calm.ts';
import { type Command, type History, type Played, STACKS, volumesOf } from './history.ts';
import { type Operator, operatorOf } from './operator.ts';
import { chooseRound, chooserOf, type Planned, type Planner, planned, readRounds } from './plan.ts';
import type { Breach } from './promises/index.ts';
import { loadSteps, runs } from './step.ts';
import { protectAdmin } from './steps/access-rule.ts';
import { timelineOf } from './timeline.ts';
import { startWatch } from './watch.ts';
import { type Setting, type World, withWorld } from './world.ts';

export interface Run extends Setting {
  seed: number;
  /** no round begins after this time */
  minutes: number;
  /** a list of rounds, which is played instead of chosen ones */
  steps?: string | undefined;
  say(line: string): void;
}

export interface Outcome {
  breaches: Breach[];
  /** the rounds that were played, as `--steps` takes them */
  rounds: string[];
  /** has the timeline, the history and the logs of the agents */
  folder: string;
}

/**
 * Plays steps that overlap. The faults last long enough for a failover, or end before anybody has noticed
 * them.
 */
async function playRound(world: World, round: number, all: Planned[], seed: number): Promise<void> {
  const faultsEnd = Date.now() + chooserOf(seed, round, 'length')([10_000, 25_000, 50_000]);
  world.history.look = null;
  const playing = all.map(async ({ name, target, step, turn }) => {
    await pause(turn.pick([0, 0, 1_000, 3_000, 8_000]));
    const owns = STACKS.filter((stack) => world.facts[`home:${stack}`] === target);
    const played: Played = { round, name, target, owns, at: Date.now(), end: Infinity, effect: step.effect };
    world.history.steps.push(played);
    await step.play(turn);
    if (step.by === 'world') {
      await pause(Math.max(0, faultsEnd - Date.now()) + turn.pick([0, 0, 5_000]));
      await step.end?.(turn);
    }
    played.end = Date.now();
  });
  for (const result of await Promise.allSettled(playing))
    if (result.status === 'rejected') throw result.reason;
  // The registry runs on the hosts, and ends with their power.
  await world.registry.start();
  for (const { step, turn } of all) if (step.by === 'operator') await step.end?.(turn);
}

function succeeded({ code, line, output }: Command): void {
  if (code !== 0) throw new Error(`\`${line}\` ended with ${code}: ${output}`);
}

/**
 * Deploys both stacks, each with a first backup. All of production is on h1 at first, so that it could go on
 * taking orders there when h1 is cut off.
 */
async function openShops({ bed }: World, operator: Operator): Promise<void> {
  const opened = STACKS.map(async (stack) => {
    succeeded(await operator.deploy(stack, 'first'));
    for (const volume of stack === 'production' ? volumesOf(stack) : []) {
      const { data } = await api(bed.host(1)).call('GET /volumes/:volume', { params: { volume } });
      if (data.host !== 'h1') succeeded(await operator.shoal(`volume move ${volume} --to h1`));
    }
    succeeded(await operator.shoal(`backups run ${stack}`));
  });
  await Promise.all(opened);
}

async function playRounds(run: Run, planner: Planner, calming: Calm, rounds: string[]): Promise<Breach[]> {
  const { world, steps, seed } = planner;
  const listed = run.steps === undefined ? undefined : readRounds(run.steps, steps, run.home !== undefined);
  let breaches = await calm(calming, Date.now());
  world.history.first = { ...world.facts };
  const end = Date.now() + run.minutes * 60_000;
  for (let round = 1; breaches.length === 0; round++) {
    const isOver = listed ? round > listed.length : Date.now() > end;
    // The orders of a stopped stack can only be read once it runs again.
    const starts = STACKS.filter((stack) => !runs(world, stack)).map((stack) => `start:${stack}`);
    const names = isOver ? starts : listed?.[round - 1];
    if (names?.length === 0 || (isOver && rounds.at(-1) === starts.join('+'))) break;
    const all = names?.map((name) => planned(planner, round, name)) ?? chooseRound(planner, round);
    const at = Date.now();
    rounds.push(all.map(({ name }) => name).join('+'));
    await playRound(world, round, all, seed);
    breaches = await calm(calming, at);
    run.say(`round ${round}, ${Math.round((Date.now() - at) / 1_000)} s: ${rounds.at(-1)}`);
  }
  return breaches;
}

async function strayPackets({ bed, home }: World): Promise<Breach[]> {
  const seen = home ? await sitesOf(bed).decoyPackets() : [];
  return seen.map((text) => ({ promise: 'No packet goes to a private address of another site', text }));
}

function keep(history: History, { bed, folder }: World, breaches: Breach[]): void {
  writeFileSync(join(folder, 'history.json'), JSON.stringify(history));
  writeFileSync(join(folder, 'timeline.html'), timelineOf(history, breaches));
  for (const { name, logFile } of bed.hosts()) cpSync(logFile, join(folder, `${name}.log`));
}

/** Makes a folder that no other run has, even one with the same seed. */
function makeFolder(seed: number): string {
  const parent = join(REPO, '.test-runs');
  mkdirSync(parent, { recursive: true });
  return mkdtempSync(join(parent, `chaos-${seed}-`));
}

export async function runChaos(run: Run): Promise<Outcome> {
  const { seed } = run;
  const steps = await loadSteps();
  if (run.steps !== undefined) readRounds(run.steps, steps, run.home !== undefined);
  const folder = makeFolder(seed);
  return withWorld(folder, run, async (world) => {
    const pick = chooserOf(seed, 'calm');
    const [operator, rounds] = [operatorOf(world, pick), [] as string[]];
    await openShops(world, operator);
    succeeded(await protectAdmin(operator));
    run.say('both shops are open');
    const watch = startWatch(world);
    const breaches = await playRounds(
      run,
      { world, steps, seed },
      { world, watch, operator, pick },
      rounds,
    ).catch((error): Breach[] => [{ promise: 'The test could not go on', text: messageOf(error) }]);
    watch.read();
    watch.stop();
    breaches.push(...(await strayPackets(world)));
    keep(world.history, world, breaches);
    return { breaches, rounds, folder };
  });
}
