/**
 * The real command line and API on a simulated mesh. All their timers follow virtual time, which stands still
 * while they work, so a run repeats itself however busy the machine is.
 */

import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import timers from 'node:timers/promises';
import { onTestFinished, vi } from 'vitest';
import { openNullEngine } from '../../../agent/drivers/engine/none.ts';
import { API_HANDLERS } from '../../../agent/serve/api/endpoints/index.ts';
import { TRUE_WALL_MS } from '../../../sim/machine/clocks.ts';
import { MESH } from '../../../sim/machine/crypto.ts';
import type { Host } from '../../../sim/machine/host.ts';
import { alive, type Mesh, runFor } from '../../../sim/mesh/mesh.ts';
import { endMesh, serve } from '../../unit/commands/mesh.ts';

/** A request and its answer take fewer turns of the event loop. */
const IDLE_TURNS = 40;

const countWork = (): number =>
  process.getActiveResourcesInfo().filter((kind) => /^(FSReq|CloseReq|ProcessWrap)/.test(kind)).length;

/** An earlier test file of this process may have left a child process running. */
let othersWork = 0;

function isWorking(): boolean {
  othersWork = Math.min(othersWork, countWork());
  return countWork() > othersWork;
}

function followVirtualTime({ world }: Mesh): void {
  vi.useFakeTimers({
    now: Math.floor(TRUE_WALL_MS + world.now),
    toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'Date', 'performance'],
  });
  vi.spyOn(timers, 'setTimeout').mockImplementation(
    (ms, value, { signal } = {}) =>
      new Promise((resolve, reject) => {
        signal?.addEventListener('abort', () => reject(signal.reason));
        setTimeout(resolve, ms, value);
      }),
  );
  syncBuiltinESMExports();
  onTestFinished(() => {
    vi.restoreAllMocks();
    vi.useRealTimers();
    syncBuiltinESMExports();
  });
}

/** Simulated hosts take no calls from each other, and their containers write no logs. */
export function memberOf(host: Host) {
  let { loop } = host.agent!;
  const loopNow = () => (loop = host.agent?.loop ?? loop);
  return {
    loop: new Proxy(loopNow(), { get: (_, key) => Reflect.get(loopNow(), key) }),
    engine: { ...openNullEngine(), hasImage: async () => true, async *logs() {} },
    images: { platforms: async () => ({ copies: [], emulated: [] }), transferOf: () => undefined },
    mesh: { call: () => Promise.reject(new Error('no route to host')) },
    log: () => undefined,
    identity: { host: host.id, mesh: MESH },
    closing: new AbortController().signal,
  };
}

/** Serves the API of each host until the test ends. `dir` is for the user's files. */
export async function openTerminal(mesh: Mesh, partsOf = memberOf) {
  const dir = realpathSync(mkdtempSync(join(tmpdir(), 'shoal-deploys-')));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  othersWork = countWork();
  followVirtualTime(mesh);
  onTestFinished(endMesh);
  // No proxy runs, so no command may wait for one or look up its names.
  vi.spyOn(API_HANDLERS, 'GET /domains').mockResolvedValue({ data: [] });
  const served = await Promise.all(mesh.hosts.map((host) => serve({ host, member: partsOf(host) }, dir)));
  return { dir, sockets: served.map(({ socket }) => socket) };
}

export async function advance(mesh: Mesh, ms: number): Promise<void> {
  const from = mesh.world.now;
  runFor(mesh, ms);
  // The routes are read from the state, which is ahead of the kernel until its write has ended.
  while (alive(mesh).some(({ disk }) => disk.underWay.size > 0)) runFor(mesh, 1);
  vi.advanceTimersByTime(mesh.world.now - from);
  for (let idle = 0; idle < IDLE_TURNS; idle = isWorking() ? 0 : idle + 1) await new Promise(setImmediate);
}
