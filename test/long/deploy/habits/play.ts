// Plays scripts with the real Compose or with shoal, each on a host of its own. observe.sh has their verbs.
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { type Bed, prepareImages, raiseBed } from '../../../hosts/bed.ts';
import { COMPOSE } from '../../../hosts/compose.ts';
import { registryOf } from '../../../hosts/registry.ts';
import { cli, freeName, mesh } from '../../../hosts/scenario.ts';
import { readSteps, type Step } from './steps.ts';

const FOLDER = join(import.meta.dirname, 'scripts');
const REGISTRY_PORT = 5000;
/** Each script gets a $PORT of its own to publish. */
const FIRST_PORT = 8000;
const MAX_SCRIPT_MS = 240_000;

export interface Script {
  /** also the name of its project, so a player takes each name only once */
  name: string;
  /** its first line is a comment with its title */
  text: string;
}

export const SCRIPTS: Script[] = readdirSync(FOLDER).map((file) => ({
  name: basename(file, '.sh'),
  text: readFileSync(join(FOLDER, file), 'utf8'),
}));

export interface Played {
  /** not 0 if the script broke off */
  code: number;
  steps: Step[];
  /** everything that the commands have printed */
  log: string;
}

export interface Player {
  play(script: Script): Promise<Played>;
  down(): Promise<void>;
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

  let nextPort = FIRST_PORT;

  async function play({ name, text }: Script): Promise<Played> {
    const cwd = join(home, name);
    mkdirSync(cwd, { recursive: true });
    writeFileSync(`${cwd}.sh`, text);
    const argv = ['bash', join(import.meta.dirname, 'observe.sh'), `${cwd}.sh`];
    const options = { cwd, env: { ...env, PORT: String(nextPort++) }, timeoutMs: MAX_SCRIPT_MS };
    const { code, stdout, stderr } = await bed.exec(1, argv, options);
    await remove(name);
    return { code, steps: readSteps(stdout), log: stderr };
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
