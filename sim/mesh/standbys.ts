/**
 * Does the work of `agent/data/standby/`: makes the syncs, and carries out the core's actions. It trusts the
 * core, so that checks find its faults.
 */

import { whySyncRefused } from '../../protocol/auction/standby/standby-host.ts';
import type { LocalStandby, StandbyAction, StandbySyncPlan } from '../../protocol/base/contract/standby.ts';
import type { HostId } from '../../protocol/base/identity.ts';
import type { ActionOutcome } from '../../protocol/control/duties/duty.ts';
import { volumeHome } from '../../protocol/model/volumes/home.ts';
import { volumesWrittenByPlan } from '../../protocol/model/volumes/written.ts';
import type { EngineModel } from '../engine/model.ts';
import { runningPlans, writingPlans } from '../engine/writers.ts';
import { hasAll, type Writes, write, writesIn } from '../engine/writes.ts';
import { wall } from '../machine/clocks.ts';
import type { Agent, Host } from '../machine/host.ts';
import { carries } from '../network/paths.ts';
import { countRare } from '../run/counters.ts';
import { after } from '../world/world.ts';
import type { Mesh } from './mesh.ts';

const SYNC_MS = 300;

/** The sends that each agent follows. Timers of earlier ones do nothing. */
const followed = new WeakMap<Agent, StandbySyncPlan[]>();

export const canCopy = ({ net, world }: Mesh, from: Host, to: Host): boolean =>
  carries(net.paths, from.id, to.id) &&
  [from, to].every(
    ({ agent, engine }) =>
      agent?.process.frozen === null &&
      agent.process.stalledUntil <= world.now &&
      engine.isUp &&
      !engine.trouble.hangs,
  );

const heldOn = ({ standbys }: EngineModel): LocalStandby[] => [...standbys.values()].map(({ copy }) => copy);

export function doStandbyAction(mesh: Mesh, host: Host, action: StandbyAction): ActionOutcome {
  const { engine } = host;
  if (!engine.isUp) return { ok: false, error: 'the container engine is down' };
  if (action.do === 'follow') {
    follow(mesh, host, action.sends);
    return { ok: true, result: heldOn(engine) };
  }
  // Simulated volumes have no times.
  if (action.do === 'date') return { ok: true, result: { writtenAt: 0 } };
  if (action.do === 'install') return install(host, action);
  const { volume } = action;
  if (action.do === 'discard') {
    discard(mesh, host, volume);
    return { ok: true };
  }
  if (action.do === 'keep') {
    const standby = engine.standbys.get(volume);
    if (!standby) return engine.volumes.has(action.as) ? { ok: true } : { ok: false, error: 'no standby' };
    if (engine.volumes.has(action.as)) return { ok: false, error: `${action.as} exists` };
    place(host, action.as, standby.writes);
    engine.standbys.delete(volume);
    countRare(mesh.world, 'last standby kept');
    return { ok: true };
  }
  const error = engine.volumes.has(volume) ? setAside(host, volume, action.as) : null;
  return error === null
    ? { ok: true, result: { isKept: engine.volumes.has(action.as) } }
    : { ok: false, error };
}

function place({ engine, world }: Host, volume: string, writes: Writes): void {
  engine.volumes.set(volume, world.now);
  engine.writes.set(volume, writes);
}

/** Returns why the volume cannot be renamed, or null. */
function setAside(host: Host, volume: string, as: string): string | null {
  const { engine } = host;
  if (engine.volumes.has(as)) return `${as} exists`;
  const isMounted = runningPlans(engine).some((plan) => volumesWrittenByPlan(plan).includes(volume));
  if (isMounted || engine.frozen.has(volume)) return `${volume} is in use`;
  place(host, as, writesIn(engine, volume));
  for (const index of [engine.volumes, engine.writes, engine.spare]) index.delete(volume);
  countRare(host.world, 'former data set aside');
  return null;
}

function install(
  host: Host,
  { id, volume, aside, from }: Extract<StandbyAction, { do: 'install' }>,
): ActionOutcome {
  const { engine } = host;
  if (!engine.installs.has(id)) {
    const standby =
      from && engine.volumes.has(from) ? { writes: writesIn(engine, from) } : engine.standbys.get(volume);
    if (!standby) return { ok: false, error: `no standby of ${volume}` };
    const error = engine.volumes.has(volume) ? setAside(host, volume, aside) : null;
    if (error !== null) return { ok: false, error };
    place(host, volume, standby.writes);
    if (from) for (const index of [engine.volumes, engine.writes]) index.delete(from);
    else engine.standbys.delete(volume);
    engine.installs.add(id);
    countRare(host.world, 'standby installed');
  }
  return { ok: true, result: { isKept: engine.volumes.has(aside) } };
}

function discard(mesh: Mesh, host: Host, volume: string): void {
  const standby = host.engine.standbys.get(volume);
  if (!standby) return;
  const homeId = host.agent?.loop.read((state) => volumeHome(state, volume));
  const home = mesh.hosts.find(({ id }) => id === homeId);
  const isCovered = [...(home?.engine.writes.values() ?? [])].some((writes) =>
    hasAll(writes, standby.writes),
  );
  if (!isCovered && !mesh.doubled.has(standby.copy.from))
    host.engine.losses.push(`deleted its standby of ${volume}, whose writes ${home?.name} lacks`);
  host.engine.standbys.delete(volume);
  countRare(mesh.world, 'standby discarded');
}

function follow(mesh: Mesh, from: Host, sends: StandbySyncPlan[]): void {
  const { agent } = from;
  if (!agent) return;
  followed.set(agent, sends);
  const isWanted = (): boolean => from.agent === agent && followed.get(agent) === sends;
  for (const send of sends) {
    const errors = new Map<HostId, string | null>();
    const round = (id: HostId): void => {
      if (!isWanted()) return;
      const taken = freeze(from, send);
      after(mesh.world, SYNC_MS, () => {
        if (!isWanted()) return;
        errors.set(id, typeof taken === 'string' ? taken : commit(mesh, from, id, taken));
        const error = [...errors.values()].find((one) => one !== null) ?? null;
        agent.loop.command({ command: 'standbySent', volumes: send.volumes, error }, () => undefined);
      });
      after(mesh.world, send.everyMs, () => round(id));
    };
    // Each standby host has syncs of its own, so their standbys differ.
    for (const [at, id] of send.to.entries()) after(mesh.world, at * SYNC_MS, () => round(id));
  }
}

type Taken = { copy: LocalStandby; writes: Writes }[];

/** Takes all volumes at one moment. Their containers write before and after it. */
function freeze(from: Host, { volumes, line, finalMarks }: StandbySyncPlan): Taken | string {
  const { engine } = from;
  const missing = volumes.find((volume) => !engine.volumes.has(volume));
  if (missing !== undefined) return `${missing} is missing`;
  const takenAt = Math.floor(wall(from));
  const taken = volumes.map((volume, at) => ({
    copy: { volume, from: from.id, line, takenAt, finalMark: finalMarks?.[at] ?? undefined },
    writes: writesIn(engine, volume),
  }));
  for (const plan of writingPlans(engine)) write(engine, plan);
  return taken;
}

/** Returns why the sync fails, or null. */
function commit(mesh: Mesh, from: Host, id: HostId, taken: Taken): string | null {
  const to = mesh.hosts.find((host) => host.id === id);
  if (!to || !canCopy(mesh, from, to)) return 'no answer';
  const { engine, agent } = to;
  const volumes = taken.map(({ copy }) => copy.volume);
  const why = agent?.loop.read((state) => whySyncRefused(state, from.id, volumes, taken[0]?.copy.line ?? 0));
  if (why) return why;
  for (const standby of taken) {
    const { volume } = standby.copy;
    const before = engine.standbys.get(volume);
    if (before && !hasAll(standby.writes, before.writes) && !mesh.doubled.has(before.copy.from))
      engine.losses.push(
        `let ${from.name} overwrite its standby of ${volume} with data that lacks its writes`,
      );
    engine.standbys.set(volume, standby);
  }
  agent?.loop.command({ command: 'standbyHeld', copies: heldOn(engine) }, () => undefined);
  return null;
}
