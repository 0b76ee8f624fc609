/** Simulated hosts whose agents have their real routes, calls, duties and procedures, on the fakes. */

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { openOperationRegistry } from '../../../agent/between/operations/registry.ts';
import { openVolumeWorkState, resumeVolumeWork } from '../../../agent/data/open.ts';
import { withVolumeArrivals } from '../../../agent/data/volumes/arrivals.ts';
import { recordVolumeArrival } from '../../../agent/data/volumes/decide.ts';
import type { CallStream } from '../../../agent/drivers/mesh/mesh.ts';
import { withMaskedLastLines } from '../../../agent/features/gather/with-masking.ts';
import type { Loop } from '../../../agent/loop/loop.ts';
import { serveCall } from '../../../agent/serve/api/calls.ts';
import { createDutyDriver } from '../../../agent/serve/duties.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { MESH } from '../../../sim/machine/crypto.ts';
import { cutPower, type Host, killAgent, type Shell } from '../../../sim/machine/host.ts';
import type { MeshOptions } from '../../../sim/mesh/mesh.ts';
import { createMesh, type Mesh } from '../../../sim/mesh/mesh.ts';
import { connects } from '../../../sim/network/paths.ts';
import { runUntil } from '../../../sim/world/world.ts';
import { openCall } from './fakes/calls.ts';
import { type Docker, fakeDocker } from './fakes/docker.ts';
import { type Container, endContainer, fakeEngine, runningOn } from './fakes/engine.ts';
import { enter, type Life, later, settle } from './fakes/life.ts';
import type { Repository } from './fakes/restic.ts';

export interface Machine {
  host: Host;
  docker: Docker;
  dataDir: string;
  life: Life;
  member: ReturnType<typeof partsOf>;
}

export interface Bed {
  mesh: Mesh;
  machines: Map<string, Machine>;
  repository: Repository;
  calls: ReturnType<typeof openCall>[];
  onStep(machine: Machine, name: string): void;
  onStart(machine: Machine, container: Container): void;
}

/** Reports that repeat by themselves, and belong to no procedure. */
const REPORTS = ['standbyHeld', 'standbySent'];

const IMAGES = {
  platforms: async () => ({ copies: [], emulated: [] }),
  track: (_image: string, bring: () => Promise<void>) => bring(),
  transferOf: () => undefined,
};

async function call(
  bed: Bed,
  life: Life,
  from: HostId,
  to: HostId,
  signal: AbortSignal,
): Promise<CallStream> {
  const called = [...bed.machines.values()].find(({ host }) => host.id === to)!;
  if (called.life.isDead) throw new Error('connection refused');
  if (!connects(bed.mesh.net.paths, from, to)) throw new Error('no route to host');
  const opened = openCall(life, called.life);
  const [own, other] = opened.streams;
  const { member } = called;
  const context = { ...member, member: () => member, isOperator: () => true };
  bed.calls.push(opened);
  later(called.life, 1, () => serveCall(context as never, from, other));
  signal.addEventListener('abort', () => own.abort('given up'));
  return own;
}

function partsOf(bed: Bed, host: Host, life: Life, docker: Docker, dataDir: string) {
  const real = host.agent!.loop;
  const command: Loop['command'] = (wanted, done) =>
    life.isDead ||
    real.command(wanted, (result) => {
      if (!REPORTS.includes(wanted.command)) life.onStep(`command ${wanted.command}`);
      enter(life, () => done(result));
    });
  const loop = { ...real, command };
  const note = (volume: string): Promise<void> => recordVolumeArrival(loop, volume);
  const fake = fakeEngine(life, docker, host.engine.info);
  const engine = withVolumeArrivals(
    { ...fake, start: withMaskedLastLines(fake, loop).start },
    join(dataDir, 'arrivals.json'),
    note,
  );
  const log = (): void => undefined;
  const shared = {
    loop,
    engine,
    log,
    identity: { host: host.id, mesh: MESH },
    closing: new AbortController().signal,
  };
  return {
    ...{ ...shared, ...openVolumeWorkState(shared, dataDir), images: IMAGES },
    docker: fakeDocker(life, docker),
    operations: openOperationRegistry(log),
    mesh: { call: (to: HostId, signal: AbortSignal) => call(bed, life, host.id, to, signal) },
  };
}

/** Is called at each start of an agent. */
function shellOf(bed: Bed, root: string, host: Host): Shell {
  const { world, name } = host;
  const dataDir = join(root, name, 'agent');
  const life: Life = {
    world,
    root: join(root, name, 'volumes'),
    isDead: false,
    onStep: (step) => bed.onStep(machine, step),
  };
  const docker: Docker = bed.machines.get(name)?.docker ?? {
    ...{ world, root: life.root, repository: bed.repository },
    ...{ containers: new Map(), policies: new Map(), restics: new Map() },
    onStart: (container) => bed.onStart(bed.machines.get(name)!, container),
  };
  const machine = { host, docker, dataDir, life } as Machine;
  const act = createDutyDriver(() => machine.member as never);
  mkdirSync(dataDir, { recursive: true });
  return {
    engine: (op) => enter(life, () => machine.member.engine.perform(op)),
    duty: (duty, done) => enter(life, () => act(duty, (outcome) => life.isDead || done(outcome))),
    start: (report) =>
      enter(life, () => {
        machine.member = partsOf(bed, host, life, docker, dataDir);
        bed.machines.set(name, machine);
        machine.member.engine.start(report);
        resumeVolumeWork(machine.member as never);
      }),
  };
}

export function createBed(root: string, options: MeshOptions): Bed {
  const idle = () => undefined;
  const bed = {
    machines: new Map(),
    repository: { snapshots: null },
    onStep: idle,
    onStart: idle,
  } as unknown as Bed;
  const shell = (host: Host): Shell => shellOf(bed, root, host);
  const tunables = { firstTaskMs: 200, laterTaskMs: 200 };
  return Object.assign(bed, { calls: [], mesh: createMesh({ ...options, tunables, shell }) });
}

/** Ends an agent as `kill -9` does. */
export function kill(bed: Bed, { life, host }: Machine): void {
  life.isDead = true;
  killAgent(host);
  for (const { noteDeath } of bed.calls) noteDeath();
}

export function pullPlug(bed: Bed, machine: Machine): void {
  kill(bed, machine);
  cutPower(machine.host);
  for (const container of runningOn(machine.docker)) endContainer(container);
}

const LOOK_MS = 100;

/** Plays virtual time until `isSo` holds. Returns false if it does not within `limitMs`. */
export async function play(
  { mesh: { world } }: Pick<Bed, 'mesh'>,
  limitMs: number,
  isSo: () => unknown = () => false,
) {
  for (const end = world.now + limitMs; !isSo();) {
    if (world.now >= end) return false;
    const look = world.now + LOOK_MS;
    do {
      await settle();
      runUntil(world, Math.min(look, world.heap[0]?.at ?? look));
    } while (world.now < look);
    await settle();
  }
  return true;
}

/** Returns the snapshots as if another mesh had made them. All simulated meshes have one id. */
export const asOfAnotherMesh = ({ repository }: Bed): Repository['snapshots'] =>
  JSON.parse(JSON.stringify(repository.snapshots).replaceAll(MESH, 'another'));
