/**
 * Serves the real API of simulated hosts on sockets, for tests of the command line that need no process.
 * Tasks run no program. The label `output` is their log, and `exit` ends them at once with that code.
 * `exit-replica` limits that to one replica, and `exit-after` delays it by that many milliseconds. Their
 * addresses are made up, so give them no domain.
 */
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { vi } from 'vitest';
import { BUILD_COMMIT, VERSION } from '../../../agent/base/system/version.ts';
import { openSshAccount } from '../../../agent/features/users/account.ts';
import { startApi } from '../../../agent/serve/api/server.ts';
import type { PingInfo } from '../../../protocol/base/contract/api.ts';
import { slotIndex, splitClaimId } from '../../../protocol/base/slot.ts';
import { meshLevel } from '../../../protocol/membership/verdict/level.ts';
import { TRUE_WALL_MS } from '../../../sim/machine/clocks.ts';
import type { Host } from '../../../sim/machine/host.ts';
import { after } from '../../../sim/world/world.ts';
import { usersFlags } from '../../cli/user-socket.ts';
import { type Container, endContainer } from '../procedures/fakes/engine.ts';
import { type Bed, createBed, type Machine, play } from '../procedures/mesh.ts';

export interface VirtualHost {
  name: string;
  dir: string;
  socket: string;
}

/** The mesh runs up to twenty times as fast as real time. */
const TICK = { realMs: 5, virtualMs: 100 };
const MEETING_MS = 5_000;

const closers: (() => unknown)[] = [];
const started: { machine: Machine; container: Container }[] = [];

function exit(container: Container): void {
  endContainer(container);
  container.seen.exitCode = Number(container.labels['exit']);
}

export function failHealthCheck(containerId: string): void {
  const { machine, container } = started.find((one) => one.container.seen.id === containerId)!;
  container.seen = { ...container.seen, health: 'unhealthy' };
  machine.docker.report?.(container.seen.name);
}

type Served = { host: Host; member: Pick<Machine['member'], 'loop' | 'identity' | 'log'> };

/** Serves the API of one host until `endMesh`. */
export async function serve({ host: simulated, member: parts }: Served, root: string): Promise<VirtualHost> {
  const { name, agent } = simulated;
  const dir = join(root, name);
  const socket = join(dir, 's.sock');
  const [, usersDir = null] = usersFlags(dir);
  const member = {
    ...parts,
    account: openSshAccount(parts as never, usersDir),
    firewall: { known: () => [] },
    events: { since: () => agent!.process.events, onAdded: () => () => undefined },
  };
  const ping = (): PingInfo => ({
    version: VERSION,
    build: BUILD_COMMIT,
    host: name,
    id: member.identity.host,
    mesh: member.identity.mesh,
    meshLevel: member.loop.read(meshLevel),
    ready: true,
  });
  const host = {
    name,
    get member() {
      return simulated.agent && member;
    },
    ping,
    keyFiles: () => null,
    notice: null,
    settled: Promise.resolve(),
  };
  const servers = await startApi(
    { socket, usersDir, engine: 'process:' } as never,
    host as never,
    member.log,
  );
  closers.push(member.account.close, ...servers.map((server) => () => server.close().closeAllConnections()));
  return { name, dir, socket };
}

/**
 * Makes a mesh of `h1`, `h2` and so on, and returns `h1`. The clocks follow its virtual time until `endMesh`.
 */
export async function startMesh(hosts = 1): Promise<VirtualHost & { bed: Bed }> {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'shoal-virtual-')));
  const bed = createBed(root, { hosts });
  bed.onStart = (machine, container) => {
    started.push({ machine, container });
    if (container.labels['exit'] === undefined) return;
    const only = container.labels['exit-replica'];
    if (only && slotIndex(splitClaimId(container.seen.claim).slot) !== only) return;
    const delay = container.labels['exit-after'];
    if (delay === undefined) return exit(container);
    after(bed.mesh.world, Number(delay), () => {
      exit(container);
      machine.docker.report?.(container.seen.name);
    });
  };
  const { world } = bed.mesh;
  const clocks = [
    vi.spyOn(Date, 'now').mockImplementation(() => Math.floor(TRUE_WALL_MS + world.now)),
    vi.spyOn(performance, 'now').mockImplementation(() => world.now),
  ];
  await play(bed, MEETING_MS);
  let isRunning = true;
  async function run(): Promise<void> {
    while (isRunning) {
      await play(bed, TICK.virtualMs);
      await sleep(TICK.realMs);
    }
  }
  const running = run();
  closers.push(async () => {
    isRunning = false;
    await running;
    for (const clock of clocks) clock.mockRestore();
    rmSync(root, { recursive: true, force: true });
  });
  return { ...(await serve(bed.machines.get('h1')!, root)), bed };
}

export async function endMesh(): Promise<void> {
  for (const close of closers.splice(0).reverse()) await close();
}
