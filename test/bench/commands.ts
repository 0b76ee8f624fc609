/**
 * Measures the time from a command to the prompt: the shop's first deploy, two updates of its app, and an
 * unchanged deploy. shoal, Swarm and Compose get the same file and the same hosts, which have all images.
 * None of them asks a registry.
 */
import { copyExample, type Example } from '../hosts/apps/examples.ts';
import { writeVersion } from '../hosts/apps/shop.ts';
import { type Bed, ok, until } from '../hosts/bed.ts';
import { COMPOSE } from '../hosts/compose.ts';
import { formMesh } from '../hosts/mesh.ts';
import { HEAL_MS, untilAllAlive } from '../hosts/scenario.ts';
import { untilMachineIsCalm } from './cost.ts';
import { countRunning } from './engines.ts';
import { type Figures, secondsSince } from './figures.ts';
import { buildApp, SERVICES, STACK_DEPLOY, STACK_FILE, writeStack } from './peers/shop-swarm.ts';
import { swarm } from './peers/swarm.ts';

/** The app's settings in each step. The last one leaves the times of the health check to Docker. */
const STEPS = {
  first: { image: 'shop:1' },
  update: { image: 'shop:2' },
  unchanged: { image: 'shop:2' },
  update_default_check: { image: 'shop:3', healthcheck: { test: SERVICES.app.healthcheck.test } },
};
type Step = keyof typeof STEPS;
/** The defaults differ, so the file sets Swarm's monitoring period and shoal's order. */
const UPDATE_CONFIG = { monitor: '5s', order: 'start-first' };
const HEALTHY = '--filter=health=healthy';

interface Side {
  name: string;
  up?(bed: Bed): Promise<void>;
  down?(bed: Bed): Promise<void>;
  deploy(stack: string): string[];
  remove(stack: string): string[];
}

const SIDES: readonly Side[] = [
  {
    name: 'compose',
    deploy: (stack) => [COMPOSE.path, '-f', STACK_FILE, '-p', stack, 'up', '-d', '--wait'],
    remove: (stack) => [COMPOSE.path, '-f', STACK_FILE, '-p', stack, 'down'],
  },
  {
    name: 'swarm',
    up: swarm.up,
    down: swarm.down,
    deploy: (stack) => [...STACK_DEPLOY, '--detach=false', stack],
    remove: (stack) => ['docker', 'stack', 'rm', stack],
  },
  // shoal comes last, since its network and firewall rules outlast its agents.
  {
    name: 'shoal',
    up: startMesh,
    deploy: (stack) => ['shoal', 'deploy', '--pull', 'never', '-f', STACK_FILE, stack],
    remove: (stack) => ['shoal', 'stack', 'rm', stack],
  },
];

export async function commands(bed: Bed, runs: number, figures: Figures): Promise<void> {
  const fetched = await COMPOSE.fetch();
  if (!fetched.ok) throw new Error(fetched.why);
  await measure(bed, runs, figures, SIDES, Object.keys(STEPS) as Step[]);
}

/** Measures only the updates, and the first deploy that they need, without Compose. */
export function commandUpdates(bed: Bed, runs: number, figures: Figures): Promise<void> {
  const sides = SIDES.filter(({ name }) => name !== 'compose');
  return measure(bed, runs, figures, sides, ['first', 'update', 'update_default_check']);
}

async function measure(bed: Bed, runs: number, figures: Figures, sides: readonly Side[], steps: Step[]) {
  const shop = copyExample(bed, 'shop');
  await buildApp(bed, shop.folder, STEPS.first.image);
  writeVersion(shop, '2');
  await buildApp(bed, shop.folder, STEPS.update.image);
  writeVersion(shop, '3');
  await buildApp(bed, shop.folder, STEPS.update_default_check.image);
  for (const side of sides) {
    await side.up?.(bed);
    for (let round = 1; round <= runs; round++) await playRound(bed, shop, side, { round, steps }, figures);
    await side.down?.(bed);
  }
  for (const step of steps) {
    const ratio = figures.median(`command_${step}_shoal`) / figures.median(`command_${step}_swarm`);
    figures.add(`command_${step}_vs_swarm`, 'ratio', ratio);
  }
}

/** Other benchmarks turn monitoring and rebalancing off. This one keeps the defaults. */
async function startMesh(bed: Bed): Promise<void> {
  const env = { SHOAL_MONITOR: '', SHOAL_REBALANCE: 'on' };
  await Promise.all(bed.hosts().map(({ index }) => bed.startAgent(index, { env })));
  await formMesh(bed);
  await untilAllAlive(bed);
}

async function playRound(
  bed: Bed,
  shop: Example,
  side: Side,
  { round, steps }: { round: number; steps: Step[] },
  figures: Figures,
): Promise<void> {
  // A new name gives each round empty volumes.
  const stack = `${side.name}${round}`;
  const deploy = { ...SERVICES.app.deploy, update_config: UPDATE_CONFIG };
  for (const step of steps) {
    const { image } = STEPS[step];
    const what = `the step '${step}' of ${side.name}`;
    writeStack(shop.folder, { ...SERVICES, app: { ...SERVICES.app, ...STEPS[step], deploy } });
    const before = await containersOf(bed, image);
    await untilMachineIsCalm();
    const from = performance.now();
    ok(await shop.run(...side.deploy(stack)), what);
    const seconds = secondsSince(from);
    const running = await containersOf(bed, image);
    if (running.length !== deploy.replicas) throw new Error(`${what} ended with ${running.length} replicas`);
    // The agent's own check passes before Docker's first one (rule C89), so Docker confirms it afterwards.
    await until(`Docker calls the replicas of ${what} healthy`, HEAL_MS, async () => {
      const healthy = await containersOf(bed, image, HEALTHY);
      return running.every((id) => healthy.includes(id));
    });
    if (before.some((id) => !running.includes(id)))
      throw new Error(`${what} replaced an unchanged container`);
    figures.add(`command_${step}_${side.name}`, 's', seconds);
    process.stderr.write(`commands: ${what} took ${seconds.toFixed(2)} s\n`);
  }
  ok(await shop.run(...side.remove(stack)), `the removal of ${stack}`);
  await until(`${stack} is gone`, HEAL_MS, async () => (await countRunning(bed.hosts())) === 0);
}

/** Returns the ids of an image's running containers on all hosts. */
async function containersOf(bed: Bed, image: string, ...filters: string[]): Promise<string[]> {
  const list = ['ps', '--quiet', `--filter=ancestor=${image}`, ...filters];
  const results = await Promise.all(bed.hosts().map(({ index }) => bed.docker(index, ...list)));
  return results.flatMap((result) => ok(result).split('\n')).filter(Boolean);
}
