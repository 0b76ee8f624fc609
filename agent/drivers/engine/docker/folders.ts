/**
 * Labels a container with the files and folders that it gets, and finds those that were replaced since
 * (rule D25).
 */

import { statSync } from 'node:fs';
import type { BindMountFindings, BindMountPlan, StaleBindMount } from '../../../../protocol/base/engine.ts';
import { tryOr } from '../../../../protocol/base/failures/try-or.ts';
import { MOUNTED_FOLDERS_LABEL, SERVICE_ID_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { isMountResponsive } from '../../../base/system/mounts.ts';
import {
  type BindMountLedger,
  type BindSource,
  fileChangeStamp,
  identifyPath,
} from '../bind-mount-ledger.ts';
import type { Engine } from '../contract.ts';
import { isPathMissing } from '../folders.ts';
import { claimFromLabels, isOurContainer, type Labels } from '../owner.ts';
import { findAgentContainer } from './detached.ts';
import { stillRunning } from './listed.ts';
import type { ContainerStartContext } from './start.ts';

interface Inspected {
  /**
   * used instead of the start time, since a program may write before the time that Docker records as its
   * start
   */
  Created: string;
  State: { Pid: number };
  Mounts: { Source: string; Destination: string }[];
}

/**
 * Identifies the files and folders that a container would mount now. `mountpoints` has the folders of the
 * volumes that bind a path. While another container uses such a volume, Docker mounts the folder that the
 * path referred to when that container started.
 */
export function identifyBindSources(
  book: BindMountLedger,
  folders: readonly BindMountPlan[],
  mountpoints: ReadonlyMap<string, string>,
): BindSource[] {
  return folders.flatMap(({ path, isWritten }) => {
    const held = mountpoints.has(path) ? identifyPath(mountpoints.get(path)!) : null;
    const found = held && held.point === mountpoints.get(path) ? held : identifyPath(path);
    return found
      ? { path, id: found.id, isWritten, stamp: isWritten ? book.firstStamp(path) : undefined }
      : [];
  });
}

export const bindMountsLabel = (mounted: readonly BindSource[]): Labels =>
  mounted.length > 0 ? { [MOUNTED_FOLDERS_LABEL]: JSON.stringify(mounted) } : {};

/**
 * True if the container has a file that nobody has written since it was first mounted, so that no data is
 * lost with it.
 */
async function hasUnwrittenFile(
  { connection, timing }: ContainerStartContext,
  container: string,
  { path, stamp }: BindSource,
): Promise<boolean> {
  const found = await connection
    .call<Inspected>('inspect a container', timing.callMs, (docker) =>
      docker.getContainer(container).inspect(),
    )
    .catch(() => null);
  const mount = found?.Mounts.find(({ Source }) => Source === path);
  if (!found || !mount) return false;
  const stats = tryOr(null, () => statSync(`/proc/${found.State.Pid}/root${mount.Destination}`));
  if (!stats?.isFile()) return false;
  return stamp ? stamp === fileChangeStamp(stats) : stats.mtimeMs < Date.parse(found.Created);
}

/**
 * Finds the mounts of these paths, and the containers whose bind sources have changed. Containers of older
 * agents have no label, and are skipped.
 */
async function findFolders(
  starter: ContainerStartContext,
  paths: readonly string[],
  services: readonly string[],
): Promise<BindMountFindings> {
  const { connection, owner, timing, book } = starter;
  const listed = await connection.call<{ Id: string; State: string; Labels: Labels | null }[]>(
    'list containers',
    timing.callMs,
    (docker) => docker.listContainers({ filters: JSON.stringify({ label: [MOUNTED_FOLDERS_LABEL] }) }),
  );
  const stale: StaleBindMount[] = [];
  const asked = listed.filter(({ Labels }) => services.includes(Labels?.[SERVICE_ID_LABEL] ?? ''));
  for (const { Id, Labels } of await stillRunning(connection, asked, timing.callMs)) {
    if (!Labels || !isOurContainer(owner, Labels)) continue;
    for (const labelled of tryOr<BindSource[]>([], () => [
      ...JSON.parse(Labels[MOUNTED_FOLDERS_LABEL] ?? ''),
    ])) {
      const mounted = book.mountedBy(Id, labelled);
      const { path, id, isWritten } = mounted;
      const change = (await isMountResponsive(path)) && book.changeOf(path, id);
      if (!change) continue;
      const isHarmless = change === 'replaced' && (await hasUnwrittenFile(starter, Id, mounted));
      stale.push({
        claim: claimFromLabels(Labels),
        path,
        isWritten,
        change: isHarmless ? 'accepted' : change,
      });
    }
  }
  const mounts: BindMountFindings['mounts'] = [];
  const missing: string[] = [];
  for (const path of paths) {
    if (!(await isMountResponsive(path))) continue;
    if (isPathMissing(path)) missing.push(path);
    const found = identifyPath(path);
    if (!found) continue;
    const isFile = tryOr(false, () => !statSync(path).isDirectory());
    mounts.push({ path, point: found.point, type: found.type, isFile });
  }
  const isSure = missing.length > 0 && (await seesAllFolders(starter));
  return { mounts, stale, ...(isSure && { missing }) };
}

/** False if the agent reaches the engine over the network, runs in a container, or cannot tell. */
async function seesAllFolders({ target, connection, timing }: ContainerStartContext): Promise<boolean> {
  if (target.socketPath === undefined) return false;
  return (await findAgentContainer(connection, timing.callMs).catch(() => undefined)) === null;
}

export function dockerBindMounts(starter: ContainerStartContext): NonNullable<Engine['folders']> {
  const { book, connection, timing } = starter;
  return {
    book,
    find: (paths, services) => findFolders(starter, paths, services),
    isOnHost: async (path) =>
      identifyPath(path)?.point !== '/' || !(await findAgentContainer(connection, timing.callMs)),
  };
}
