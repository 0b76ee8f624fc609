/**
 * Finds the host requirements of services that this host does not meet: paths, shared folders, GPUs,
 * runtimes, platforms and images.
 */

import { opendir, stat } from 'node:fs/promises';
import type { HostRequirement } from '../../../protocol/base/engine.ts';
import { isPlaceholderFile, MAX_EMPTY_FOLDER_ENTRIES } from '../../../protocol/base/formats/empty-folder.ts';
import { isSystemPath } from '../../../protocol/base/formats/folder.ts';
import { emulatorNames, type OsAndArch, runsNatively } from '../../../protocol/base/formats/platform.ts';
import { parseMountRequirement } from '../../../protocol/model/services/shared-folders.ts';
import { isMountResponsive } from '../../base/system/mounts.ts';
import { settledWithin } from '../../base/waiting.ts';
import { isShareMounted } from './shared-folder.ts';

/** Facts that only the engine knows. */
export interface EngineTraits extends OsAndArch {
  runtimes: readonly string[];
}

type Look = (path: string) => Promise<boolean>;

/**
 * Returns a function that lists the missing host requirements. Paths are checked one at a time, so a hung
 * file server blocks only one thread of Node's pool. The agent needs the other threads to store rows.
 */
export function requirementChecker(look: Look = isThere, hasImage: Look = async () => true) {
  const exists = unlessHanging(look);
  return async (
    requirements: readonly HostRequirement[],
    traits: EngineTraits | null,
  ): Promise<HostRequirement[]> => {
    const missing: HostRequirement[] = [];
    for (const requirement of requirements)
      if (!(await isHere(requirement, traits, exists, hasImage))) missing.push(requirement);
    return missing;
  };
}

async function isHere(
  requirement: HostRequirement,
  traits: EngineTraits | null,
  exists: Look,
  hasImage: Look,
): Promise<boolean> {
  const at = requirement.indexOf(':');
  const [kind, name] = [requirement.slice(0, at), requirement.slice(at + 1)];
  if (kind === 'path') return exists(name);
  if (kind === 'mount') {
    const { path, point } = parseMountRequirement(name);
    return (await isMountResponsive(path)) && isShareMounted(path, point);
  }
  if (kind === 'image') return hasImage(name);
  if (kind === 'gpu') return hasGpu(exists);
  // Without an engine the host takes no tasks. The check runs again once the engine is back.
  if (traits === null) return true;
  return kind === 'runtime' ? traits.runtimes.includes(name) : canRun(name, traits, exists);
}

/**
 * Returns a function that lists the required paths which are empty folders. A system path is each host's own.
 */
export function emptyFolderFinder() {
  const look = unlessHanging((path) => hasFiles(path, { entries: 0 }).catch(() => true));
  return async (requirements: readonly HostRequirement[]): Promise<HostRequirement[]> => {
    const empty: HostRequirement[] = [];
    for (const requirement of requirements.filter((one) => one.startsWith('path:'))) {
      const path = requirement.slice('path:'.length);
      if (!isSystemPath(path) && !(await look(path))) empty.push(requirement);
    }
    return empty;
  };
}

/**
 * Decides like `isEmptyFolder`, but a file server that hangs does not block the agent. Rejects for a file.
 */
async function hasFiles(folder: string, seen: { entries: number }): Promise<boolean> {
  for await (const entry of await opendir(folder)) {
    if (++seen.entries > MAX_EMPTY_FOLDER_ENTRIES) return true;
    if (isPlaceholderFile(entry.name)) continue;
    if (!entry.isDirectory() || (await hasFiles(`${folder}/${entry.name}`, seen))) return true;
  }
  return false;
}

/** Timeout for checking one path. */
const TIMEOUT_MS = 5_000;

/**
 * Adds a timeout to path checks. A path that hangs counts as missing, since no task could use it. While that
 * check hangs, all other paths count as present. Otherwise new services would wait for the hung path.
 */
function unlessHanging(look: Look): Look {
  let hanging: string | null = null;
  return async (path) => {
    if (hanging !== null) return path !== hanging;
    const found = look(path);
    if (await settledWithin(found, TIMEOUT_MS)) return found;
    hanging = path;
    void found.finally(() => {
      hanging = null;
    });
    return false;
  };
}

/** Also true for a path that this agent may not access: the engine may have more permissions. */
async function isThere(path: string): Promise<boolean> {
  try {
    await stat(path);
    return true;
  } catch (error) {
    return !['ENOENT', 'ENOTDIR'].includes(Object(error).code);
  }
}

/** GPU devices of the NVIDIA and AMD drivers, and of WSL. */
const GPU_DEVICES = ['/dev/nvidiactl', '/dev/kfd', '/dev/dxg'];

async function hasGpu(exists: Look): Promise<boolean> {
  for (const path of GPU_DEVICES) if (await exists(path)) return true;
  return false;
}

/**
 * Another architecture counts if this CPU runs its programs natively, or if QEMU emulates it through
 * binfmt_misc.
 */
async function canRun(platform: string, traits: EngineTraits, exists: Look): Promise<boolean> {
  if (runsNatively(platform, traits)) return true;
  for (const name of emulatorNames(platform, traits))
    if (await exists(`/proc/sys/fs/binfmt_misc/qemu-${name}`)) return true;
  return false;
}
