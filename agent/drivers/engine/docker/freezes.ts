/** Freezes a volume while its files are copied, by pausing or stopping its containers (rule D21). */

import { fileURLToPath } from 'node:url';
import type { ObservedContainer, VolumePlan } from '../../../../protocol/base/engine.ts';
import { tryOr } from '../../../../protocol/base/failures/try-or.ts';
import { delay, until } from '../../../base/waiting.ts';
import {
  type BriefFreeze,
  DEFAULT_STOP_GRACE_MS,
  type FreezeMethod,
  StartBlocked,
  VolumeAlreadyFrozen,
  type VolumeFreeze,
} from '../contract.ts';
import { type ContainerOwner, isOurContainer, type Labels } from '../owner.ts';
import type { EngineTiming } from '../timing.ts';
import { findFreezerFile, freezeCgroups } from './cgroup-freezer.ts';
import { type DockerApi, DockerFailed, type DockerTarget, isStatus } from './connection.ts';
import { findAgentContainer, launchDetached } from './detached.ts';
import { type FrozenList, openFrozenList, readFrozenList } from './frozen-list.ts';
import { stillRunning } from './listed.ts';
import type { DockerObserver } from './observe.ts';

/** The fields that are read from Docker's list of running containers. */
interface Listed {
  Id: string;
  Names: string[];
  Labels: Labels;
  State: string;
  Mounts: { Type: string; Name?: string; Source: string; RW: boolean }[];
}

export interface DockerFreezer {
  freeze(volume: string, means?: FreezeMethod, isForMove?: boolean): Promise<VolumeFreeze>;
  freezeWriters(volumes: readonly string[], limitMs: number): Promise<BriefFreeze | null>;
  /**
   * Pauses a container because this host has no lease for its volume, or unpauses it. Neither the end of a
   * copy nor the watchdog ends that pause (rule F8).
   */
  fence(name: string, isFrozen: boolean): Promise<void>;
  /** throws StartBlocked if one of these volumes is being copied */
  refuse(volumes: readonly VolumePlan[]): void;
  /** Registers a start under way. A freeze waits for it, since the engine does not list it yet. */
  during<T>(volumes: readonly VolumePlan[] | undefined, start: Promise<T>): Promise<T>;
  /**
   * Call this before an exec, which the runtime refuses in a frozen container. Waits for a brief freeze, and
   * delays the next one.
   */
  beforeExec(): Promise<void>;
  /** marks a container that was stopped for a copy */
  mark(container: ObservedContainer): ObservedContainer;
  /** takes over the containers that a killed agent left paused or stopped */
  resume(): Promise<void>;
  /** releases all frozen volumes */
  close(): Promise<void>;
}

interface Parts {
  connection: DockerApi;
  target: DockerTarget;
  observer: DockerObserver;
  owner: ContainerOwner;
  timing: EngineTiming;
  /** file that lists the paused and stopped containers; undefined: no list is stored */
  file: string | undefined;
  closing: AbortSignal;
}

interface Freezer extends Parts {
  list: FrozenList;
  /** volumes that are being copied, each with the function that releases it */
  frozen: Map<string, () => Promise<void>>;
  /** starts under way, with the names of their volumes */
  starts: Map<Promise<unknown>, string[]>;
  /** when containers were told to stop for a copy, and when they then ended: Unix ms, by id */
  halted: Map<string, { at: number; isForMove: boolean; endedAt?: number }>;
  /** ids of the containers that are paused because this host has no lease for their volume */
  fenced: Set<string>;
  /** resolves when the last brief freeze is over */
  brief?: Promise<void>;
  /** when the last exec began, by the monotonic clock */
  execAt?: number;
  isClosing?: true;
}

const RETRY_MS = 500;
/**
 * A brief freeze waits this long after an exec, since Docker does not report when the command has started.
 */
const EXEC_MS = 1_000;
const WATCHDOG = fileURLToPath(new URL('./watchdog.ts', import.meta.url));

export function createDockerFreezer(parts: Parts): DockerFreezer {
  const { connection, target, timing } = parts;
  const launch = (file: string): Promise<void> =>
    launchDetached(connection, 'shoal-watchdog', [WATCHDOG, file, JSON.stringify(target)], timing.createMs);
  const list = openFrozenList(parts.file, launch, parts.closing);
  const freezer: Freezer = {
    ...parts,
    list,
    frozen: new Map(),
    starts: new Map(),
    halted: new Map(),
    fenced: new Set(),
  };
  const { frozen, starts, halted } = freezer;
  return {
    freeze: (volume, means = 'pause', isForMove = false) => freeze(freezer, volume, means, isForMove),
    freezeWriters: (volumes, limitMs) => freezeWriters(freezer, volumes, limitMs),
    fence: (name, isFrozen) => fence(freezer, name, isFrozen),
    refuse(volumes) {
      const found = volumes.find(({ name }) => frozen.has(name));
      if (found) throw new StartBlocked(`waiting until ${found.name} is copied`);
    },
    during(volumes, start) {
      starts.set(start, volumes?.map(({ name }) => name) ?? []);
      return start.finally(() => starts.delete(start));
    },
    async beforeExec() {
      await freezer.brief;
      freezer.execAt = performance.now();
    },
    mark(container) {
      const { id, state, endedAt = 0, stopGraceMs = DEFAULT_STOP_GRACE_MS } = container;
      const halt = halted.get(id);
      // A container that the watchdog or its task has started again may later end by itself.
      if (!halt || state !== 'exited' || endedAt > halt.at + stopGraceMs + timing.removeMs) return container;
      halt.endedAt ??= endedAt;
      if (halt.endedAt !== endedAt) return container;
      return { ...container, isHalted: true, ...(halt.isForMove && { isHaltedForMove: true }) };
    },
    resume: () => resume(freezer),
    async close() {
      freezer.isClosing = true;
      await Promise.all([...frozen.values()].map((release) => release()));
    },
  };
}

async function resume(freezer: Freezer): Promise<void> {
  const { frozen, file, observer, halted, list } = freezer;
  if (frozen.size > 0) return;
  const takeOver = async ([id, means]: [string, FreezeMethod]): Promise<void> => {
    if (means === 'stop') {
      // The list has only containers whose data is still the same, as in a move.
      halted.set(id, { at: Date.now(), isForMove: true });
      return list.remove([id]);
    }
    observer.pauses.begin(id, 'healthy');
    await unpause(freezer, id);
  };
  await Promise.allSettled([...readFrozenList(file)].map(takeOver));
}

async function fence(freezer: Freezer, name: string, isFrozen: boolean): Promise<void> {
  const { observer, list, fenced } = freezer;
  const found = await observer.find(name);
  if (found.kind !== 'ours' || found.container.state !== 'running') return;
  const { id, health } = found.container;
  if (isFrozen) fenced.add(id);
  else fenced.delete(id);
  tryOr(undefined, () => list.remove([id]));
  // Wait for a brief freeze: its end would thaw the container without Docker knowing.
  await freezer.brief;
  // Docker reports a container as unhealthy if an earlier agent has paused it.
  observer.pauses.begin(id, health === 'unhealthy' && found.container.isPaused ? 'healthy' : health);
  if (!isFrozen) return unpause(freezer, id);
  await act(freezer, id, 'pause').catch((error) =>
    // Status 409: it is paused already, or has ended.
    isStatus(error, 409) ? undefined : Promise.reject(error),
  );
}

async function freeze(
  freezer: Freezer,
  volume: string,
  means: FreezeMethod,
  isForMove: boolean,
): Promise<VolumeFreeze> {
  const { frozen, list, observer } = freezer;
  // Wait for a brief freeze: a move must not fail because a standby is being synced just now.
  if (frozen.has(volume)) await freezer.brief;
  if (frozen.has(volume)) throw new VolumeAlreadyFrozen(volume);
  const own = new Set<string>();
  const lapses = list.lapses();
  const release = async (): Promise<void> => {
    try {
      if (means === 'pause') await Promise.all([...own].map((id) => unpause(freezer, id)));
      // An agent that is closing leaves the stopped containers to the next agent or to the watchdog.
      else if (!freezer.isClosing) {
        for (const id of own) observer.pauses.end(id);
        list.remove(own);
      }
    } finally {
      own.clear();
      if (frozen.get(volume) === release) frozen.delete(volume);
    }
  };
  frozen.set(volume, release);
  const check = async (): Promise<void> => {
    const users = await usersOf(freezer, [volume], means);
    const still = new Set(users.filter(({ State }) => State === 'paused').map(({ Id }) => Id));
    const isStill =
      means === 'stop'
        ? users.length === 0
        : still.size === users.length && [...own].every((id) => still.has(id));
    if (own.size > 0 && list.lapses() > lapses)
      throw new DockerFailed(
        `the copy of ${volume} was aborted, because the agent stalled while it had paused the tasks; they are running again, so try again`,
      );
    if (!isStill) throw new DockerFailed(`a task that uses ${volume} was changed in the meantime: try again`);
  };
  try {
    await startsWith(freezer, [volume]);
    const users = await usersOf(freezer, [volume], means);
    const still = users.find(
      ({ Id, State }) => freezer.fenced.has(Id) && (means === 'stop' || State !== 'paused'),
    );
    if (still) throw new DockerFailed(`${nameOf(still)} is paused, because ${volume} is fenced on this host`);
    const active = users.filter(({ State }) => means === 'stop' || State !== 'paused');
    for (const { Id } of active) own.add(Id);
    const results = await Promise.allSettled(active.map((user) => hold(freezer, user, means, isForMove)));
    for (const result of results) if (result.status === 'rejected') throw result.reason;
  } catch (error) {
    await release();
    throw error;
  }
  const commit = (): Promise<void> => {
    list.remove(own);
    return check();
  };
  return { check, commit, release };
}

const startsWith = ({ starts }: Freezer, volumes: readonly string[]): Promise<unknown> =>
  Promise.allSettled(
    [...starts].flatMap(([start, names]) => (names.some((name) => volumes.includes(name)) ? start : [])),
  );

/**
 * Freezes the writers by their cgroups. Docker does not learn of this, so health checks keep their schedule
 * (rule M6).
 */
async function freezeWriters(
  freezer: Freezer,
  volumes: readonly string[],
  limitMs: number,
): Promise<BriefFreeze | null> {
  const { connection, timing, frozen, observer } = freezer;
  // Nothing would thaw the groups if the agent's own container were killed.
  if (await findAgentContainer(connection, timing.callMs)) return null;
  const busy = volumes.find((volume) => frozen.has(volume));
  if (busy !== undefined) throw new VolumeAlreadyFrozen(busy);
  const over = Promise.withResolvers<void>();
  const undo: (() => void)[] = [over.resolve, ...volumes.map((volume) => () => frozen.delete(volume))];
  const thaw = async (): Promise<void> => {
    for (const step of undo.splice(0).reverse()) step();
  };
  freezer.brief = over.promise;
  for (const volume of volumes) frozen.set(volume, thaw);
  try {
    await startsWith(freezer, volumes);
    const execMs = (freezer.execAt ?? -Infinity) + EXEC_MS - performance.now();
    if (execMs > 0) await delay(execMs);
    const users = await usersOf(freezer, volumes, 'pause');
    if (users.some(({ Id, State }) => freezer.fenced.has(Id) && State !== 'paused'))
      throw new DockerFailed(`a task that uses ${volumes.join(', ')} is being paused`);
    const found = await Promise.all(
      users.filter(({ State }) => State !== 'paused').map((user) => groupOf(freezer, user)),
    );
    const files = found.flatMap(({ file }) => file ?? []);
    if (files.length < found.length) return await thaw().then(() => null);
    // A health check that begins during the freeze fails.
    for (const { id, health } of found) {
      observer.pauses.begin(id, health);
      undo.push(() => observer.pauses.end(id));
    }
    const groups = await freezeCgroups(files, limitMs);
    let wasStill = false;
    undo.push(() => {
      wasStill = groups.thaw();
    });
    const check = async (): Promise<void> => {
      const after = await listUsers(freezer, volumes, 'pause');
      // New containers of shoal are harmless: their starts have waited for the thaw.
      const isKnown = ({ Id, State, Labels }: Listed): boolean =>
        users.find((user) => user.Id === Id)?.State === State ||
        (isOurContainer(freezer.owner, Labels) && !users.some((user) => user.Id === Id));
      if (!wasStill || !after.every(isKnown))
        throw new DockerFailed(
          `a task that uses ${volumes.join(', ')} was changed in the meantime: try again`,
        );
    };
    return { sinceMs: groups.sinceMs, thaw, check };
  } catch (error) {
    await thaw();
    throw error;
  }
}

async function groupOf({ connection, timing, observer }: Freezer, user: Listed) {
  const { health } = await observer.ours(nameOf(user));
  const { State } = await connection.call<{ State: { Pid: number } }>(
    'inspect a container',
    timing.callMs,
    (docker) => docker.getContainer(user.Id).inspect(),
  );
  return { id: user.Id, health, file: findFreezerFile(user.Id, State.Pid) };
}

/**
 * Returns those of the volumes that the container uses. For a pause only written volumes count, for a stop
 * all mounted ones.
 */
const usedBy = ({ Mounts }: Listed, volumes: readonly string[], means: FreezeMethod): string[] =>
  volumes.filter((volume) =>
    Mounts.some(
      ({ Type, Name, Source, RW }) =>
        (Type === 'volume' ? Name : Source) === volume && (RW || means === 'stop'),
    ),
  );

async function listUsers(
  { connection, timing }: Freezer,
  volumes: readonly string[],
  means: FreezeMethod,
): Promise<Listed[]> {
  const listed = await connection.call<Listed[]>('list containers', timing.callMs, (docker) =>
    docker.listContainers(),
  );
  const users = listed.filter((one) => usedBy(one, volumes, means).length > 0);
  return stillRunning(connection, users, timing.callMs);
}

/** Lists the containers that a freeze concerns. Throws if shoal did not start one of them. */
async function usersOf(freezer: Freezer, volumes: readonly string[], means: FreezeMethod): Promise<Listed[]> {
  const users = await listUsers(freezer, volumes, means);
  const foreign = users.find(({ Labels }) => !isOurContainer(freezer.owner, Labels));
  if (!foreign) return users;
  throw new DockerFailed(
    `container ${nameOf(foreign)}, which shoal did not start, uses ${usedBy(foreign, volumes, means)[0]}: stop it first`,
  );
}

const nameOf = ({ Names, Id }: Listed): string => (Names[0] ?? Id).replace(/^\//, '');

/**
 * Pauses a container, or stops it as `docker stop` does: by its stop signal, and by KILL after its grace
 * period.
 */
async function hold(freezer: Freezer, user: Listed, means: FreezeMethod, isForMove: boolean): Promise<void> {
  const { observer, list, halted } = freezer;
  const { health, stopGraceMs = DEFAULT_STOP_GRACE_MS } = await observer.ours(nameOf(user));
  // Failed health checks of a program that shuts down must not end its task either.
  observer.pauses.begin(user.Id, health);
  await list.add(user.Id, means);
  if (means === 'stop') halted.set(user.Id, { at: Date.now(), isForMove });
  await act(freezer, user.Id, means, stopGraceMs).catch((error) => {
    // Status 304: the container has ended by itself.
    if (!isStatus(error, 304)) throw error;
  });
}

const act = (
  { connection, timing }: Freezer,
  id: string,
  action: 'pause' | 'unpause' | 'stop',
  graceMs = 0,
): Promise<unknown> =>
  connection.call(`${action} container ${id.slice(0, 12)}`, graceMs + timing.removeMs, (docker) =>
    docker.getContainer(id)[action](),
  );

async function isPaused({ connection, timing }: Freezer, id: string): Promise<boolean> {
  try {
    const { State } = await connection.call<{ State: { Paused: boolean } }>(
      'inspect a container',
      timing.callMs,
      (docker) => docker.getContainer(id).inspect(),
    );
    return State.Paused;
  } catch (error) {
    return !isStatus(error, 404);
  }
}

/** Retries until the container runs or is gone. If the agent ends first, the container stays listed. */
async function unpause(freezer: Freezer, id: string): Promise<void> {
  const { closing, observer, list, fenced } = freezer;
  const isRunning = async (): Promise<boolean> => {
    if (fenced.has(id)) return true;
    await act(freezer, id, 'unpause').catch(() => undefined);
    return !(await isPaused(freezer, id));
  };
  if (!(await until(isRunning, { everyMs: RETRY_MS, signal: closing })) || fenced.has(id)) return;
  observer.pauses.end(id);
  list.remove([id]);
}
