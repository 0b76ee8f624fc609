/**
 * A container engine whose volumes are real folders, and whose containers are entries of a map. It outlives
 * its agents.
 */

import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import {
  type FreezeMethod,
  StartBlocked,
  VolumeAlreadyFrozen,
} from '../../../../agent/drivers/engine/contract.ts';
import { type Engine, VolumeInUse } from '../../../../agent/drivers/engine/engine.ts';
import { emptyFolderFlag } from '../../../../agent/drivers/engine/folders.ts';
import { missingVolumeError } from '../../../../agent/drivers/engine/missing-volume.ts';
import { openNullEngine } from '../../../../agent/drivers/engine/none.ts';
import { createEngineOpRunner, type EngineDriver } from '../../../../agent/drivers/engine/operations.ts';
import { createParentFolders } from '../../../../agent/drivers/engine/parents.ts';
import { prepareVolumeFolder, recoverFolderSwap } from '../../../../agent/drivers/engine/replace-folder.ts';
import { createEngineEventReporter } from '../../../../agent/drivers/engine/reporter.ts';
import { ENGINE_TIMING } from '../../../../agent/drivers/engine/timing.ts';
import type {
  ContainerPlan,
  EngineEvent,
  EngineInfo,
  ObservedContainer,
} from '../../../../protocol/base/engine.ts';
import { isBindPath } from '../../../../protocol/base/formats/folder.ts';
import { CLAIM_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { bindDeviceOf } from '../../../../protocol/model/services/options/mounts.ts';
import { volumeWriterFromLabels, whyBlockedByWriter } from '../../../../protocol/model/volumes/writers.ts';
import { anonymousVolumesIn } from './anonymous.ts';
import { ask, type Life, later } from './life.ts';

export interface Container {
  seen: ObservedContainer;
  labels: Record<string, string>;
  volumes: string[];
  /** what its program has written outside volumes */
  ownFiles: number[];
  /** an agent has listed it as paused or stopped for a copy */
  held?: FreezeMethod | undefined;
  isFenced?: boolean;
}

export interface Dockerd {
  root: string;
  containers: Map<string, Container>;
  /** the folder that each volume would bind, if a copy has created it */
  devices?: Record<string, string | undefined>;
  /** how long a task goes on after its stop signal, unless a copy stops it */
  stopMs?: number;
  /** is called when a container begins to run */
  onStart(container: Container): void;
  /** tells the agent that this container has changed */
  report?(name: string): void;
}

/** Each host has its bind mounts below its own root. */
export const folderOf = ({ root }: Dockerd, volume: string): string =>
  isBindPath(volume) ? join(root, volume) : join(root, volume, '_data');
export const hasVolume = ({ root }: Dockerd, volume: string): boolean => existsSync(join(root, volume));
export const runningOn = ({ containers }: Dockerd): Container[] =>
  [...containers.values()].filter(({ seen }) => seen.state === 'running');
const usersOf = (dockerd: Dockerd, volume: string): Container[] =>
  runningOn(dockerd).filter(({ volumes }) => volumes.includes(volume));
const isTask = ({ seen }: Container): boolean => seen.claim !== '';

let ids = 0;

export function addContainer(
  dockerd: Dockerd,
  plan: Pick<ContainerPlan, 'name' | 'claim' | 'labels' | 'volumes' | 'files' | 'attach' | 'isKept'>,
) {
  const { name, claim, labels, volumes = [] } = plan;
  for (const { name: volume, mayCreate } of volumes)
    if (hasVolume(dockerd, volume)) prepareVolumeFolder(folderOf(dockerd, volume));
    else if (mayCreate) mkdirSync(folderOf(dockerd, volume), { recursive: true });
    else throw new Error(missingVolumeError(volume));
  const seen: ObservedContainer = {
    id: `c${++ids}`,
    name,
    claim,
    state: 'running',
    health: 'none',
    ports: [],
    ...(plan.attach?.address && { address: plan.attach.address }),
  };
  if (plan.files)
    seen.livePaths = plan.files.flatMap(({ version, livePath: path }) =>
      path ? { version, path, inode: '' } : [],
    );
  const anonymous = anonymousVolumesIn(plan);
  for (const { volume } of anonymous) mkdirSync(folderOf(dockerd, volume), { recursive: true });
  if (anonymous.length > 0) seen.unnamed = anonymous;
  const mounted = [...volumes.map((one) => one.name), ...anonymous.map(({ volume }) => volume)];
  const ownFiles = (plan.isKept && dockerd.containers.get(name)?.ownFiles) || [];
  const container = { seen, labels, volumes: [...new Set(mounted)], ownFiles };
  dockerd.containers.set(name, container);
  dockerd.onStart(container);
  return container;
}

export function endContainer(container: Container): void {
  container.seen = { ...container.seen, state: 'exited', exitCode: 0, endedAt: Date.now() };
}

/** The check of the real engine (rule D16). The fake knows no images, so it compares only tasks. */
function expectSoleWriter(dockerd: Dockerd, { name, soleWriter }: ContainerPlan): void {
  const writers = runningOn(dockerd)
    .filter((one) => isTask(one) && one.seen.name !== name)
    .map(({ seen, labels, volumes }) =>
      volumeWriterFromLabels(seen.name, '', { ...labels, [CLAIM_LABEL]: seen.claim }, volumes),
    );
  const why = soleWriter && whyBlockedByWriter(soleWriter, writers);
  if (why) throw new StartBlocked(why);
}

/** Describes a container with what its anonymous volumes hold now. */
function observed(dockerd: Dockerd, { seen }: Container): ObservedContainer {
  const unnamed = seen.unnamed?.map((one) => {
    const { isEmpty } = emptyFolderFlag(folderOf(dockerd, one.volume));
    return { ...one, holds: isEmpty ? ('nothing' as const) : ('files' as const) };
  });
  return { ...seen, ...(unnamed && { unnamed }) };
}

function driverOf(life: Life, dockerd: Dockerd, frozen: ReadonlySet<string>): EngineDriver {
  const { containers } = dockerd;
  return {
    outage: () => null,
    pull: async () => undefined,
    start: (plan) =>
      ask(life, () => {
        const copied = plan.volumes?.find(({ name }) => frozen.has(name));
        if (copied) throw new StartBlocked(`waiting until ${copied.name} is copied`);
        expectSoleWriter(dockerd, plan);
        const found = containers.get(plan.name);
        return observed(dockerd, found?.seen.state === 'running' ? found : addContainer(dockerd, plan));
      }),
    async stop({ name, claim, keep }) {
      const { stopMs } = dockerd;
      if (stopMs && containers.get(name)?.seen.state === 'running')
        await new Promise<void>((resolve) => later(life, stopMs, resolve));
      return ask(life, () => {
        const found = containers.get(name);
        if (found?.seen.claim !== claim) return;
        if (!keep) containers.delete(name);
        else if (found.seen.state === 'running') endContainer(found);
      });
    },
    fence: (name, isFrozen) =>
      ask(life, () => {
        const found = containers.get(name);
        if (found) found.isFenced = isFrozen;
      }),
    list: () => ask(life, () => [...containers.values()].filter(isTask).map((one) => observed(dockerd, one))),
    look: (name) => ask(life, () => (containers.has(name) ? observed(dockerd, containers.get(name)!) : null)),
    traits: async () => ({ runtimes: [], os: 'linux', arch: 'x86_64' }),
  };
}

/** `frozen`: the volumes that this agent holds now. */
export function fakeEngine(life: Life, dockerd: Dockerd, info: EngineInfo): Engine & { frozen: Set<string> } {
  const frozen = new Set<string>();
  let listener: (event: EngineEvent) => void = () => undefined;
  const events = createEngineEventReporter((event) => listener(event));
  const driver = driverOf(life, dockerd, frozen);
  const { perform, observe } = createEngineOpRunner(
    driver,
    events,
    () => undefined,
    ENGINE_TIMING,
    new AbortController().signal,
  );
  dockerd.report = observe;

  async function freezeVolume(volume: string, means: FreezeMethod = 'pause', isForMove = false) {
    const hold = (): Container[] => {
      if (frozen.has(volume)) throw new VolumeAlreadyFrozen(volume);
      frozen.add(volume);
      const users = usersOf(dockerd, volume).filter(({ held }) => !held);
      for (const user of users) {
        user.held = means;
        if (means === 'pause') continue;
        endContainer(user);
        user.seen.isHalted = true;
        if (isForMove) user.seen.isHaltedForMove = true;
      }
      return users;
    };
    const users = await ask(life, hold, `${means} the tasks of ${volume}`);
    for (const { seen } of users) observe(seen.name);
    const letGo = (): void => {
      for (const user of users.splice(0)) user.held = undefined;
    };
    const release = () => ask(life, () => frozen.delete(volume) && letGo(), `release ${volume}`);
    const check = () => ask(life, () => undefined);
    return { check, commit: () => ask(life, letGo), release: async () => void (await release()) };
  }

  return {
    ...openNullEngine(),
    ...{ frozen, perform, freezeVolume },
    start(report) {
      listener = report;
      // A new agent lets paused containers go on, and knows of a stop only if it was still listed.
      for (const container of dockerd.containers.values()) {
        if (container.held !== 'stop') delete container.seen.isHalted;
        container.held = undefined;
      }
      events.tell({ event: 'up', info });
      void events.inventory(driver.list);
    },
    async *logs(name, { tail = 0 }) {
      const lines = dockerd.containers.get(name)?.labels['output']?.split('\n') ?? [];
      for (const line of lines.slice(-tail)) yield { stream: 'stderr', line, at: '' };
    },
    readTag: async () => null,
    hasImage: async () => true,
    saveImage: (images) => ask(life, () => Readable.from([]), `export ${[images].flat().join(' ')}`),
    volumes: (names) =>
      ask(life, () =>
        names
          .filter((name) => hasVolume(dockerd, name))
          .map((name) => ({ name, bytes: null, ...emptyFolderFlag(folderOf(dockerd, name)) })),
      ),
    volumeFolder(name, _labels, { made, parents } = {}) {
      const [folder, isNew] = [folderOf(dockerd, name), !hasVolume(dockerd, name)];
      const find = (): string => {
        recoverFolderSwap(folder);
        if (isBindPath(name)) createParentFolders(folder, parents);
        if (!hasVolume(dockerd, name)) {
          mkdirSync(folder, { recursive: true });
          dockerd.devices = { ...dockerd.devices, [name]: bindDeviceOf(made) };
        }
        if (!existsSync(folder)) throw new Error(`the agent cannot see ${folder}`);
        return folder;
      };
      return ask(life, find, isNew ? `create ${name}` : undefined);
    },
    removeVolume(name) {
      const remove = (): void => {
        if (usersOf(dockerd, name).length > 0) throw new VolumeInUse(`volume ${name} is in use`);
        if (!isBindPath(name)) rmSync(join(dockerd.root, name), { recursive: true, force: true });
      };
      return ask(life, remove, `remove ${name}`);
    },
  };
}
