/** Makes the temporary copies that restic reads on the host of the data: mirrors of folders, and plain copies of single files. */
import { mkdirSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { isFolder } from '../../../protocol/shared/folder.ts';
import type { Member } from '../../member.ts';
import { removeMirror, wholeMirror } from '../mirror/copies.ts';
import { openMirror } from '../mirror/open.ts';
import { whileFrozen } from '../mirror/pause.ts';
import { removeFolder, runTool } from '../mirror/store.ts';
import type { Still } from './snapshot.ts';

export interface Copier {
  /** Copies most files while the tasks run. */
  prepare(): Promise<unknown>;
  /** Completes the copies in one pause. */
  take(): Promise<{ stills: Omit<Still, 'host'>[]; pauseMs: number }>;
  /** Deletes the copies. Never throws. */
  remove(): Promise<void>;
}

/** Far above the limit of a standby: a backup is rare, and a long pause is better than no backup. */
const PAUSE_LIMIT_MS = 60_000;

/** Throws for a bind mount of a socket, pipe or device. */
export function isSingleFile(volume: string): boolean {
  const found = isFolder(volume) ? statSync(volume, { throwIfNoEntry: false }) : undefined;
  if (!found || found.isDirectory() || found.isFile()) return found?.isFile() === true;
  throw new Error(`${volume} is neither a folder nor a file: name it under exclude`);
}

export async function folderCopier(member: Member, volumes: string[], signal: AbortSignal): Promise<Copier> {
  const wanted = { volumes, host: member.identity.host, signal, pauseLimitMs: PAUSE_LIMIT_MS };
  const mirror = await openMirror(member, { ...wanted, purpose: 'snapshot' });
  const releases: (() => void)[] = [];
  return {
    prepare: () => mirror.pass('running'),
    async take() {
      const { takenAtMs: takenAt, pauseMs } = await mirror.pass('frozen');
      const stills = [];
      for (const name of volumes) {
        const copy = await wholeMirror(member, name, 'snapshot');
        if (!copy) throw new Error(`the copy of ${name} was removed before restic could read it`);
        releases.push(copy.release);
        stills.push({ name, takenAt, source: copy.folder, lost: copy.lost });
      }
      return { stills, pauseMs };
    },
    async remove() {
      for (const release of releases) release();
      for (const name of volumes) await removeMirror(member, name, 'snapshot').catch(() => undefined);
      await mirror.close().catch(() => undefined);
    },
  };
}

/** Each copy lies in a private folder beside its file, where reflinks work. */
export function fileCopier({ engine }: Member, files: string[]): Copier {
  const copies = files.map((name) => {
    const real = realpathSync(name);
    return { name, real, source: join(dirname(real), `.${basename(real)}.shoal-snapshot`, 'file') };
  });
  async function remove(): Promise<void> {
    for (const { source } of copies) await removeFolder(dirname(source)).catch(() => undefined);
  }
  return {
    prepare: async () => undefined,
    async take() {
      await remove();
      for (const { source } of copies) mkdirSync(dirname(source), { mode: 0o700 });
      const { takenAtMs: takenAt, pauseMs } = await whileFrozen(engine, files, PAUSE_LIMIT_MS, async () => {
        for (const { real, source } of copies) await runTool('cp', '-a', '--reflink=auto', real, source);
        return true;
      });
      return { stills: copies.map(({ name, source }) => ({ name, source, takenAt, isFile: true })), pauseMs };
    },
    remove,
  };
}
