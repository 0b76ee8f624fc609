/**
 * Mounts a project's own path into a container instead of the stored copy (rule D6). The mount's source is a
 * symlink, which Docker follows at each start. So a restarted container can get either the path or the copy,
 * and a record beside the link says which.
 */

import { readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type {
  DirectMount,
  EngineConfinement,
  EngineEvent,
  FileMountPlan,
  ObservedContainer,
} from '../../../protocol/base/engine.ts';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { identifyPath } from '../engine/bind-mount-ledger.ts';
import { canMountDirectly, inodeIdOf } from './project-path.ts';
import type { FileContent } from './write.ts';

const RECORD = 'live.json';

/**
 * Creates the symlink to the project's path, unless that path cannot be mounted. Returns null if the plan has
 * no project path.
 */
export function linkDirectMount(
  place: string,
  { version, livePath: path }: FileMountPlan,
  { isFolder }: FileContent,
  confinement: EngineConfinement,
): DirectMount | null {
  if (path === undefined) return null;
  const stats = canMountDirectly(path, confinement) ? statSync(path) : null;
  const isAlike = isFolder ? stats?.isDirectory() : stats?.isFile();
  if (!stats || !isAlike) return { version, path, inode: null };
  symlinkSync(path, place);
  return { version, path, inode: identifyPath(path)?.id === '' ? '' : inodeIdOf(stats) };
}

export const recordDirectMounts = (folder: string, paths: DirectMount[]): void =>
  writeFileSync(join(folder, RECORD), JSON.stringify(paths), { mode: 0o600 });

/**
 * Adds to each container of an event which project paths it has mounted. `roots` lists the folders that have
 * a subfolder for each container.
 */
export function withDirectMounts(event: EngineEvent, roots: () => string[]): EngineEvent {
  function completed(container: ObservedContainer): ObservedContainer {
    const records = roots().flatMap((root) =>
      tryOr<DirectMount[][]>([], () => [
        JSON.parse(readFileSync(join(root, container.name, RECORD), 'utf8')),
      ]),
    );
    return records.length > 0 ? { ...container, livePaths: records.flat() } : container;
  }
  if (event.event === 'inventory') return { ...event, containers: event.containers.map(completed) };
  return 'container' in event ? { ...event, container: completed(event.container) } : event;
}
