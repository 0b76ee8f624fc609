/** A project, a registry and a simulated mesh, to which a script deploys with the real command line. */

import { hash } from 'node:crypto';
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { stringify } from 'yaml';
import { serveCall } from '../../../agent/serve/api/calls.ts';
import { parseAddressRange } from '../../../protocol/base/addresses/range.ts';
import { familiarImageName, imageRepository } from '../../../protocol/base/formats/image-name.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import type { Host } from '../../../sim/machine/host.ts';
import * as today from '../../../sim/mesh/mesh.ts';
import { type Ran, shoal } from '../../cli/run.ts';
import { openCall } from '../../unit/procedures/fakes/calls.ts';
import { advance, memberOf, openTerminal } from '../deploys/terminal.ts';
import { deployWithPrevious, type PreviousRelease, upgradeHosts } from './previous.ts';
import { type ComposeFile, copyProject, externalNames, FILE, JOB_IMAGE } from './projects.ts';

const HOSTS = 3;
const STEP_MS = 20;
const MAX_COMMAND_MS = 60_000;
/** Most releases have ended by then. The next edit overtakes the others, as it would in a busy team. */
const PAUSE_MS = 20_000;

export class Desk {
  readonly file: ComposeFile;
  readonly mesh: today.Mesh;
  readonly #folder: string;
  readonly #previous: PreviousRelease | undefined;
  readonly #pushes: string[] = [];
  #socket = '';

  /** With `previous`, the hosts run that release until they have deployed the project. */
  constructor(project: string, seed: number, previous?: PreviousRelease) {
    const parent = realpathSync(mkdtempSync(join(tmpdir(), 'shoal-routine-')));
    onTestFinished(() => rmSync(parent, { recursive: true, force: true }));
    this.#folder = join(parent, basename(project));
    this.#previous = previous;
    this.file = copyProject(project, this.#folder);
    const core = previous ?? today;
    this.mesh = core.createMesh({
      hosts: HOSTS,
      seed,
      range: parseAddressRange('10.208.0.0/12')!,
      image: (image) => (image.includes(JOB_IMAGE) ? { exitMs: 500, exitCode: 0 } : {}),
    });
    core.runFor(this.mesh, 5_000);
    const host = this.mesh.hosts[0]!;
    for (const name of externalNames(this.file.volumes)) host.engine.volumes.set(name, 0);
    for (const kind of ['secret', 'config'] as const)
      for (const name of externalNames(this.file[`${kind}s`])) {
        const file = { kind, name, bytes: Uint8Array.of(120), isFolder: false };
        core.command(this.mesh, host, { command: 'setFile', file, stack: null });
      }
    core.runFor(this.mesh, 1_000);
  }

  readonly push = (repository: string): void => void this.#pushes.push(repository);

  readonly #digestOf = (image: string): string => {
    const pushes = this.#pushes.filter((one) => one === imageRepository(image));
    return `sha256:${hash('sha256', `${familiarImageName(image)} ${pushes.length}`)}`;
  };

  /** The hosts answer each other's questions, and their engines know volumes and tags. */
  readonly #partsOf = (host: Host): ReturnType<typeof memberOf> => {
    const member = memberOf(host);
    const engine = {
      ...member.engine,
      readTag: async ({ image }: { image: string }) => ({ digest: this.#digestOf(image) }),
      volumes: async (names: readonly string[]) =>
        names.filter((name) => host.engine.volumes.has(name)).map((name) => ({ name, bytes: null })),
    };
    const call = async (to: HostId) => {
      const life = { world: this.mesh.world, root: '', isDead: false, onStep: () => undefined };
      const [own, other] = openCall(life, life).streams;
      const called = this.#partsOf(this.mesh.hosts.find(({ id }) => id === to)!);
      void serveCall({ ...called, member: () => called, isOperator: () => true } as never, host.id, other);
      return own;
    };
    return { ...member, engine, mesh: { call } } as never;
  };

  #writeFile(): void {
    writeFileSync(join(this.#folder, FILE), stringify(this.file));
  }

  /** Deploys the project as it came. Returns why that is refused, or null. */
  async begin(): Promise<string | null> {
    if (this.#previous) {
      this.#writeFile();
      const refusal = await deployWithPrevious(this.#previous, this.mesh, this.#folder, this.#digestOf);
      if (refusal !== null) return refusal;
      this.#previous.runFor(this.mesh, PAUSE_MS);
      upgradeHosts(this.#previous, this.mesh);
    }
    this.#socket = (await openTerminal(this.mesh, this.#partsOf)).sockets[0]!;
    if (this.#previous) return null;
    const { code, err } = await this.deploy();
    return code === 0 ? null : err;
  }

  /** Deploys the file as it is now, with no terminal and without `--yes`. */
  async deploy(): Promise<Ran> {
    this.#writeFile();
    const around = { socket: this.#socket, cwd: this.#folder, env: { PATH: this.#folder } };
    let ran: Ran | undefined;
    const running = shoal(['deploy', '--detach', '--json'], around).then((ended) => (ran = ended));
    for (let ms = 0; !ran && ms < MAX_COMMAND_MS; ms += STEP_MS) await advance(this.mesh, STEP_MS);
    if (!ran) throw new Error('the command never ends');
    await advance(this.mesh, PAUSE_MS);
    return running;
  }
}
