/** Freezes a volume while its files are copied, by pausing the containers that write to it. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { VolumePlan } from '../../../protocol/engine.ts';
import type { VolumeFreeze } from '../contract.ts';
import { isOurs, type Labels, type Owner } from '../owner.ts';
import { delay } from '../pace.ts';
import type { Timing } from '../timing.ts';
import { CallFailed, type Connection, isStatus } from './connection.ts';
import type { Observer } from './observe.ts';

/** The fields that are read from Docker's list of running containers. */
interface Listed {
  Id: string;
  Names: string[];
  Labels: Labels;
  State: string;
  Mounts: { Type: string; Name?: string; Source: string; RW: boolean }[];
}

export interface Freezes {
  freeze(volume: string): Promise<VolumeFreeze>;
  /** throws if one of these volumes is being copied */
  refuse(volumes: readonly VolumePlan[]): void;
  /** unpauses the containers that a killed agent left paused */
  resume(): Promise<void>;
  /** releases all frozen volumes */
  close(): Promise<void>;
}

interface Parts {
  connection: Connection;
  observer: Observer;
  owner: Owner;
  timing: Timing;
  /** file that lists the paused containers, for the next agent; undefined: no list is stored */
  file: string | undefined;
  closing: AbortSignal;
}

const RETRY_MS = 500;

export function volumeFreezes({ connection, observer, owner, timing, file, closing }: Parts): Freezes {
  /** volumes that are being copied, each with the function that releases it */
  const held = new Map<string, () => Promise<void>>();
  const paused = new Set<string>();

  const act = (id: string, action: string, query: Record<string, string> = {}): Promise<unknown> =>
    connection.call(`${action} container ${id.slice(0, 12)}`, timing.removeMs, {
      method: 'POST',
      path: `/containers/${id}/${action}`,
      query,
    });

  function keep(): void {
    if (file === undefined) return;
    if (paused.size > 0) writeFileSync(file, JSON.stringify([...paused]));
    else rmSync(file, { force: true });
  }

  async function usersOf(volume: string): Promise<Listed[]> {
    const listed = await connection.call<Listed[]>('list containers', timing.callMs, {
      path: '/containers/json',
    });
    return listed.filter(({ Mounts }) => Mounts.some((mount) => isOf(mount, volume)));
  }

  /**
   * Lists the containers that mount the volume read-write. Throws if shoal did not start such a container, since
   * shoal pauses only its own.
   */
  async function writersOf(volume: string): Promise<Listed[]> {
    const writers = (await usersOf(volume)).filter(({ Mounts }) =>
      Mounts.some((mount) => isOf(mount, volume) && mount.RW),
    );
    refuseForeign(owner, writers, volume);
    return writers;
  }

  async function pause({ Id, Names }: Listed): Promise<void> {
    const { health } = await observer.ours((Names[0] ?? '').slice(1));
    observer.pauses.begin(Id, health);
    paused.add(Id);
    keep();
    await act(Id, 'pause');
  }

  const isPaused = async (id: string): Promise<boolean> => {
    try {
      const path = `/containers/${id}/json`;
      const { State } = await connection.call<{ State: { Paused: boolean } }>(
        'inspect a container',
        timing.callMs,
        { path },
      );
      return State.Paused;
    } catch (error) {
      if (isStatus(error, 404)) return false;
      throw error;
    }
  };

  /**
   * Retries until the container runs or is gone. If the agent ends first, the next agent finds the container in the
   * file.
   */
  async function unpause(id: string): Promise<void> {
    while (!closing.aborted) {
      await act(id, 'unpause').catch(() => undefined);
      if ((await isPaused(id).catch(() => true)) === false) break;
      await delay(RETRY_MS, closing);
    }
    if (closing.aborted) return;
    observer.pauses.end(id);
    paused.delete(id);
    keep();
  }

  async function freeze(volume: string): Promise<VolumeFreeze> {
    if (held.has(volume)) throw new CallFailed(`volume ${volume} is being copied already`);
    const own = new Set<string>();
    const release = async (): Promise<void> => {
      await Promise.all([...own].map(unpause));
      own.clear();
      if (held.get(volume) === release) held.delete(volume);
    };
    held.set(volume, release);
    const check = async (): Promise<void> => {
      const writers = await writersOf(volume);
      const still = new Set(writers.filter(({ State }) => State === 'paused').map(({ Id }) => Id));
      if (still.size < writers.length || [...own].some((id) => !still.has(id)))
        throw new CallFailed(`a task with ${volume} was changed meanwhile: try again`);
    };
    try {
      for (const writer of await writersOf(volume)) {
        if (writer.State === 'paused') continue;
        own.add(writer.Id);
        await pause(writer);
      }
    } catch (error) {
      await release();
      throw error;
    }
    return {
      check,
      release,
      async end() {
        const users = await usersOf(volume);
        refuseForeign(owner, users, volume);
        for (const { Id } of users) {
          // A paused container gets the signal before it could run again.
          await act(Id, 'kill', { signal: 'KILL' });
          await act(Id, 'wait', { condition: 'not-running' });
        }
      },
    };
  }

  return {
    freeze,
    refuse(volumes) {
      const found = volumes.find(({ name }) => held.has(name));
      if (found) throw new CallFailed(`volume ${found.name} is being copied`);
    },
    async resume() {
      if (held.size > 0) return;
      const ids = readIds(file);
      for (const id of ids) {
        paused.add(id);
        observer.pauses.begin(id, 'healthy');
      }
      await Promise.all(ids.map(unpause));
    },
    close: async () => void (await Promise.all([...held.values()].map((release) => release()))),
  };
}

const isOf = ({ Type, Name, Source }: Listed['Mounts'][number], volume: string): boolean =>
  (Type === 'volume' ? Name : Source) === volume;

function refuseForeign(owner: Owner, containers: readonly Listed[], volume: string): void {
  const foreign = containers.find(({ Labels }) => !isOurs(owner, Labels));
  if (!foreign) return;
  const name = (foreign.Names[0] ?? foreign.Id).replace(/^\//, '');
  throw new CallFailed(`container ${name}, which shoal did not start, uses ${volume}: stop it first`);
}

function readIds(file: string | undefined): string[] {
  try {
    const ids: unknown = file === undefined ? [] : JSON.parse(readFileSync(file, 'utf8'));
    return Array.isArray(ids) ? ids.filter((id) => typeof id === 'string') : [];
  } catch {
    return [];
  }
}
