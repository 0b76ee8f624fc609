/**
 * Gives a container a project's path in place of its copy (rule D6). The source of the mount is a link, which Docker follows
 * at each start. So a container that starts again can get either, and a record beside the link tells which it has.
 */

import { readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type {
  Confinement,
  EngineEvent,
  FilePlan,
  LivePath,
  ObservedContainer,
} from '../../../protocol/base/engine.ts';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { lookAt } from '../engine/folder-book.ts';
import { identityOf, isMountable } from './project-path.ts';
import type { FileContent } from './write.ts';

const RECORD = 'live.json';

/** Makes no link if the path cannot be mounted. Returns null if the plan has no such path. */
export function linkLivePath(
  place: string,
  { version, livePath: path }: FilePlan,
  { isFolder }: FileContent,
  confinement: Confinement,
): LivePath | null {
  if (path === undefined) return null;
  const stats = isMountable(path, confinement) ? statSync(path) : null;
  const isAlike = isFolder ? stats?.isDirectory() : stats?.isFile();
  if (!stats || !isAlike) return { version, path, inode: null };
  symlinkSync(path, place);
  return { version, path, inode: lookAt(path)?.id === '' ? '' : identityOf(stats) };
}

export const recordLivePaths = (folder: string, paths: LivePath[]): void =>
  writeFileSync(join(folder, RECORD), JSON.stringify(paths), { mode: 0o600 });

/** Adds the records to the containers of an event. `roots` lists the folders that have one for each container. */
export function withLivePaths(event: EngineEvent, roots: () => string[]): EngineEvent {
  function completed(container: ObservedContainer): ObservedContainer {
    const records = roots().flatMap((root) =>
      tryOr<LivePath[][]>([], () => [JSON.parse(readFileSync(join(root, container.name, RECORD), 'utf8'))]),
    );
    return records.length > 0 ? { ...container, livePaths: records.flat() } : container;
  }
  if (event.event === 'inventory') return { ...event, containers: event.containers.map(completed) };
  return 'container' in event ? { ...event, container: completed(event.container) } : event;
}
