// Plays the scripts in scripts/ with the real Compose or with shoal, each on a host of its own. observe.sh has their verbs.
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { type Bed, prepareImages, raiseBed } from '../../../hosts/bed.ts';
import { COMPOSE } from '../../../hosts/compose.ts';
import { registryOf } from '../../../hosts/registry.ts';
import { cli, freeName, mesh } from '../../../hosts/scenario.ts';

const FOLDER = join(import.meta.dirname, 'scripts');
const REGISTRY_PORT = 5000;
const MAX_SCRIPT_MS = 240_000;

/** The name of a script is also that of its project, and its first line is its title. */
export const SCRIPTS = readdirSync(FOLDER).map((file) => ({
  name: basename(file, '.sh'),
  title: /^# (.*)/.exec(readFileSync(join(FOLDER, file), 'utf8'))?.[1],
}));

export interface Step {
  verb: string;
  command: string;
  result: string;
}

export interface Played {
  /** not 0 if the script broke off */
  code: number;
  steps: Step[];
  /** everything that the commands have printed */
  log: string;
}

export interface Player {
  play(script: string): Promise<Played>;
  down(): Promise<void>;
}

function stepOf(line: string): Step {
  const [verb = '', command = '', ...result] = line.split('\t');
  return { verb, command, result: result.join('\t').trim() };
}

/** `remove` ends a project, so that its containers and network do not burden the later scripts. */
async function playerOn(
  bed: Bed,
  variables: Record<string, string>,
  remove: (project: string) => Promise<unknown>,
): Promise<Player> {
  const home = join(bed.host(1).dir, 'habits');
  // Both use Docker's classic builder, since Compose refuses conda-forge's buildx, which reports no version.
  const env = { ...variables, HOME: home, DOCKER_BUILDKIT: '0', REGISTRY_PORT: String(REGISTRY_PORT) };
  await registryOf(bed, REGISTRY_PORT).start();

  async function play(script: string): Promise<Played> {
    const cwd = join(home, script);
    mkdirSync(cwd, { recursive: true });
    const argv = ['bash', join(import.meta.dirname, 'observe.sh'), join(FOLDER, `${script}.sh`)];
    const { code, stdout, stderr } = await bed.exec(1, argv, { cwd, env, timeoutMs: MAX_SCRIPT_MS });
    await remove(script);
    return { code, steps: stdout.split('\n').filter(Boolean).map(stepOf), log: stderr };
  }
  return { play, down: () => bed.down() };
}

export async function raiseCompose(): Promise<Player> {
  const bed = await raiseBed({ name: freeName('habits-compose'), hosts: 1 });
  await prepareImages(bed);
  const remove = (project: string) => bed.exec(1, [COMPOSE.path, '-p', project, 'down']);
  return playerOn(bed, { COMPOSE: COMPOSE.path, YES: '' }, remove);
}

export async function raiseShoal(): Promise<Player> {
  const bed = await mesh('habits-shoal', 1);
  const remove = (project: string) => cli(bed.host(1), 'stack', 'rm', project);
  return playerOn(bed, { COMPOSE: 'shoal compose', YES: '--yes' }, remove);
}
