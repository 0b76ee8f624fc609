/**
 * Watches the project paths that deploys have copied from this host, and tells the core when they change
 * (rule D6).
 */

import { type FSWatcher, watch } from 'node:fs';
import { basename, dirname } from 'node:path';
import type { ProjectPathStatus } from '../../../protocol/base/engine.ts';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import type { IncomingEvent } from '../../../protocol/base/input.ts';
import type { StateReader } from '../../../protocol/base/state.ts';
import { sameValue } from '../../../protocol/base/wire/same.ts';
import { readFileContent } from '../../../protocol/model/objects/files/content.ts';
import { watchedProjectPaths } from '../../../protocol/reconcile/containers/project-paths.ts';
import { isMountResponsive } from '../../base/system/mounts.ts';
import { everySeconds } from '../../base/system/periodic.ts';
import { inodeIdOf, matchesStoredCopy, statTree, type TreeStats } from './project-path.ts';

interface Core {
  read: StateReader;
  post(event: IncomingEvent): void;
}

/**
 * Interval of polling, since the kernel reports no change that is made on a file server or in a parent
 * folder.
 */
const CHECK_MS = 60_000;

interface Watched {
  look: ProjectPathStatus;
  /** the versions and the metadata from which `look` was computed */
  mark: string;
  watchers: FSWatcher[];
}

function watchAll(path: string, listing: TreeStats, onChange: () => void): FSWatcher[] {
  const open = (folder: string, only?: string): FSWatcher[] =>
    tryOr([], () => {
      const watcher = watch(folder, { persistent: false }, (_, name) => {
        if (only === undefined || name === only || name === basename(folder)) onChange();
      });
      return [watcher.on('error', onChange)];
    });
  const inner = [...listing].flatMap(([one, stats]) => (stats.isDirectory() ? open(one) : []));
  return [...open(dirname(path), basename(path)), ...inner];
}

function close(watched: Watched | undefined): void {
  for (const watcher of watched?.watchers ?? []) watcher.close();
}

function compare(core: Core, path: string, listing: TreeStats, versions: string[]): ProjectPathStatus {
  const differsFrom = versions.filter((id) => {
    const copy = core.read((state) => readFileContent(state, id));
    return copy !== null && !tryOr(false, () => matchesStoredCopy(path, listing, copy));
  });
  const stats = listing.get(path);
  return { path, inode: stats ? inodeIdOf(stats) : null, differsFrom };
}

/** Returns the function that ends the watch. */
export function watchProjectPaths(core: Core): () => void {
  const all = new Map<string, Watched>();
  let last = { at: 0, news: '' };
  let events = 0;
  let isBusy = false;

  function lookAt(path: string, versions: string[]): void {
    const listing = statTree(path);
    const metadata = [...listing].map(([one, { ino, size, ctimeMs }]) => [one, ino, size, ctimeMs]);
    const mark = JSON.stringify([versions, metadata]);
    if (mark === all.get(path)?.mark) return;
    close(all.get(path));
    const watchers = watchAll(path, listing, () => events++);
    // Look once more, since the path may have changed before the watchers began.
    events++;
    all.set(path, { mark, watchers, look: compare(core, path, listing, versions) });
  }

  async function review(): Promise<void> {
    const wanted = new Map(core.read(watchedProjectPaths));
    for (const [path, watched] of all) if (!wanted.has(path) && all.delete(path)) close(watched);
    for (const [path, versions] of wanted) if (await isMountResponsive(path)) lookAt(path, versions);
    const looks = [...all.values()].map(({ look }) => look);
    const known = core.read(({ local }) => [...local.paths.values()].map(({ since: _, ...look }) => look));
    if (!sameValue(looks, known)) core.post({ kind: 'paths', looks });
  }

  async function tick(): Promise<void> {
    // A new container may have mounted a newer folder than the one that was last seen.
    const news = core.read(({ table, local }) =>
      [events, table.servicesChangedAt, ...(all.size > 0 ? local.containers.keys() : [])].join(),
    );
    if (isBusy || (news === last.news && performance.now() - last.at < CHECK_MS)) return;
    last = { at: performance.now(), news };
    isBusy = true;
    await review().finally(() => {
      isBusy = false;
    });
  }

  const end = everySeconds(1, () => void tick().catch(() => undefined));
  return () => {
    end();
    all.forEach(close);
  };
}
