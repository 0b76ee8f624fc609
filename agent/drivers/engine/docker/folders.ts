/** Labels a container with the files and folders that it gets, and finds those that were replaced since (rule D25). */

import type { FolderFindings, FolderPlan, StaleFolder } from '../../../../protocol/base/engine.ts';
import { tryOr } from '../../../../protocol/base/failures/try-or.ts';
import { FOLDERS_LABEL, SERVICE_ID_LABEL } from '../../../../protocol/base/formats/labels.ts';
import { answers } from '../../../base/system/mounts.ts';
import { lookAt } from '../folder-book.ts';
import { claimOf, isOurs, type Labels } from '../owner.ts';
import { hasUnchangedSettings } from './settings-file.ts';
import type { Starter } from './start.ts';

type Noted = { path: string; id: string; isWritten: boolean }[];

/** `mountpoints`: the folders of the volumes that bind a path. While another container has such a volume, Docker gives the folder of that time. */
export function foldersLabel(
  folders: readonly FolderPlan[],
  mountpoints: ReadonlyMap<string, string>,
): Labels {
  const noted: Noted = folders.flatMap(({ path, isWritten }) => {
    const held = mountpoints.has(path) ? lookAt(mountpoints.get(path)!) : null;
    const found = held && held.point === mountpoints.get(path) ? held : lookAt(path);
    return found ? { path, id: found.id, isWritten } : [];
  });
  return noted.length > 0 ? { [FOLDERS_LABEL]: JSON.stringify(noted) } : {};
}

/** Containers of older agents have no label, and are not judged. */
export async function findFolders(
  starter: Starter,
  paths: readonly string[],
  services: readonly string[],
): Promise<FolderFindings> {
  const { connection, owner, timing, book } = starter;
  const listed = await connection.call<{ Id: string; Labels: Labels | null }[]>(
    'list containers',
    timing.callMs,
    (docker) => docker.listContainers({ filters: JSON.stringify({ label: [FOLDERS_LABEL] }) }),
  );
  const stale: StaleFolder[] = [];
  for (const { Id, Labels } of listed) {
    const service = Labels?.[SERVICE_ID_LABEL] ?? '';
    if (!Labels || !isOurs(owner, Labels) || !services.includes(service)) continue;
    for (const { path, id, isWritten } of tryOr<Noted>([], () => [
      ...JSON.parse(Labels[FOLDERS_LABEL] ?? ''),
    ])) {
      const change = (await answers(path)) && book.changeOf(path, id);
      if (!change) continue;
      const isHarmless = change === 'replaced' && (await hasUnchangedSettings(starter, Id, path));
      stale.push({ claim: claimOf(Labels), path, isWritten, change: isHarmless ? 'accepted' : change });
    }
  }
  const mounts: FolderFindings['mounts'] = [];
  for (const path of paths) {
    const found = (await answers(path)) && lookAt(path);
    if (found) mounts.push({ path, point: found.point, type: found.type });
  }
  return { mounts, stale };
}
