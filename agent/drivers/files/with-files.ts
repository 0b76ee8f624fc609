/**
 * Wraps an engine so that its containers get their configs and secrets as read-only bind mounts, from a
 * folder per container. Secret files are kept in memory, and are deleted when the container ends.
 */

import { existsSync, mkdirSync, readdirSync, renameSync, rmdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { ContainerPlan, EngineConfinement, EngineEvent } from '../../../protocol/base/engine.ts';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { unpackFolder } from '../../../protocol/model/files/folder.ts';
import { oneLineOf } from '../../base/system/error-text.ts';
import { remappedRootIds, snapMountError } from '../engine/docker/confinement.ts';
import type { Engine } from '../engine/engine.ts';
import { linkDirectMount, recordDirectMounts, withDirectMounts } from './live-paths.ts';
import { type FileContent, writeConfigFile } from './write.ts';

export interface ConfigFileStorage {
  /** folder on the disk for configs, which may contain programs */
  configs: string;
  /** folder in memory; throws one line if there is none */
  secrets(): string;
  /** content of a version; null if this host cannot read it */
  read(version: string): FileContent | null;
}

/** Docker from snap can mount a data folder below this one. */
const OF_SNAP = '/var/snap/docker/';

export function withConfigsAndSecrets(engine: Engine, places: ConfigFileStorage): Engine {
  let report: (event: EngineEvent) => void = () => undefined;
  /** names of containers that are being started, by claim: an inventory may not list them yet */
  const starting = new Map<string, string>();
  let confinement: EngineConfinement = {};

  function hear(event: EngineEvent): void {
    if (event.event === 'up') confinement = event.info;
    if (event.event === 'started') starting.delete(event.container.claim);
    if (event.event === 'startFailed') forget(places, starting.get(event.claim));
    if (event.event === 'startFailed') starting.delete(event.claim);
    if (event.event === 'changed' && event.container.state === 'exited') {
      const { claim, name } = event.container;
      if (starting.get(claim) !== name) forget(places, name);
    }
    if (event.event === 'gone') forget(places, event.name);
    if (event.event === 'inventory') {
      const running = event.containers.filter(({ state }) => state !== 'exited').map(({ name }) => name);
      keepOnly(places, new Set([...running, ...starting.values()]));
    }
    report(withDirectMounts(event, () => foldersOf(places)));
  }

  return {
    ...engine,
    faults: () =>
      confinement.isSnap && !places.configs.startsWith(OF_SNAP)
        ? [`configs and domains do not work here. ${snapMountError(dirname(places.configs))}`]
        : [],
    start(listener) {
      report = listener;
      engine.start(hear);
    },
    perform(op) {
      if (op.op !== 'start' || !op.container.files) return engine.perform(op);
      const { claim, name } = op.container;
      try {
        starting.set(claim, name);
        engine.perform({ ...op, container: withMounts(op.container, places, confinement) });
      } catch (error) {
        hear({ event: 'startFailed', claim, reason: oneLineOf(error) });
      }
    },
  };
}

const PROGRAM_STARTS = ['#!', '\x7fELF'];

/**
 * The folder in memory lets no program run, so a secret with one is written to the disk. A single key or
 * password stays in memory, whatever its mode.
 */
function hasPrograms(content: FileContent | null, mode: number): boolean {
  if (!content) return false;
  if (content.isFolder) return unpackFolder(content.bytes).some((one) => one.content && one.mode & 0o111);
  const start = String.fromCharCode(...content.bytes.subarray(0, 4));
  return (mode & 0o111) !== 0 && PROGRAM_STARTS.some((one) => start.startsWith(one));
}

function withMounts(
  plan: ContainerPlan,
  places: ConfigFileStorage,
  confinement: EngineConfinement,
): ContainerPlan {
  const { files = [], options } = plan;
  const all = files.map((file, at) => ({ file, name: String(at), content: places.read(file.version) }));
  const Mounts = [true, false].flatMap((isInMemory) => {
    const own = all.filter(
      ({ file, content }) => (file.isSecret && !hasPrograms(content, file.mode)) === isInMemory,
    );
    if (own.length === 0) return [];
    const folder = join(isInMemory ? places.secrets() : places.configs, plan.name);
    fill(folder, (into) => {
      const livePaths = own.flatMap(({ file, name, content }) => {
        if (!content) throw new Error(`this host cannot read the content of ${file.target} any more`);
        const live = linkDirectMount(join(into, name), file, content, confinement);
        if (!live || live.inode === null)
          writeConfigFile(join(into, name), file, content, remappedRootIds(plan, confinement));
        return live ?? [];
      });
      recordDirectMounts(into, livePaths);
    });
    return own.map(({ file, name }) => ({
      Type: 'bind',
      Source: join(folder, name),
      Target: file.target,
      ReadOnly: true,
    }));
  });
  const given = options.HostConfig?.['Mounts'];
  const HostConfig = { ...options.HostConfig, Mounts: [...(Array.isArray(given) ? given : []), ...Mounts] };
  return { ...plan, options: { ...options, HostConfig } };
}

/**
 * Creates and fills a folder atomically. An existing folder is kept: it has the same content, and its
 * container may be running.
 */
function fill(folder: string, write: (into: string) => void): void {
  if (existsSync(folder)) return;
  const aside = `${folder}.new`;
  rmSync(aside, { recursive: true, force: true });
  mkdirSync(aside, { recursive: true, mode: 0o700 });
  try {
    write(aside);
    renameSync(aside, folder);
  } catch (error) {
    rmSync(aside, { recursive: true, force: true });
    throw error;
  }
}

const foldersOf = ({ configs, secrets }: ConfigFileStorage): string[] =>
  tryOr([configs], () => [configs, secrets()]);

/**
 * Removes a container's files, and the parent folder once it is empty, so that a host that leaves keeps
 * nothing in memory.
 */
function forget(places: ConfigFileStorage, container: string | undefined): void {
  if (container === undefined) return;
  for (const folder of foldersOf(places).filter((path) => existsSync(path))) {
    rmSync(join(folder, container), { recursive: true, force: true });
    if (readdirSync(folder).length === 0) rmdirSync(folder);
  }
}

/** Removes the files of containers that ended while no agent ran. */
function keepOnly(places: ConfigFileStorage, containers: ReadonlySet<string>): void {
  // List both folders first, since `forget` removes those that become empty.
  const names = foldersOf(places).flatMap((folder) => (existsSync(folder) ? readdirSync(folder) : []));
  for (const name of names) if (!containers.has(name)) forget(places, name);
}
