/**
 * Records on disk which file or folder each bind mount's path referred to, so that no task gets a different
 * one unnoticed (rule D25).
 */
import { mkdirSync, readFileSync, realpathSync, type Stats, statSync } from 'node:fs';
import type { BindMountPlan, StaleBindMount } from '../../../protocol/base/engine.ts';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { writeStateFile } from '../../base/state-file.ts';
import { isMountResponsive, mountContaining, readActiveMounts } from '../../base/system/mounts.ts';
import { StartBlocked } from './contract.ts';
import { emptyFolderFlag, isPathMissing } from './folders.ts';
import { isShareMounted } from './shared-folder.ts';

/** The file or folder that a bind mount referred to when its container started. */
export interface BindSource {
  path: string;
  id: string;
  isWritten: boolean;
  /** the stamp of a file when it was first mounted; a stored entry may lack it */
  stamp?: string | undefined;
}

interface Entry {
  /** the mount point of the file system that the path was on */
  point: string;
  /** id of the file or folder that a task has last written */
  id?: string | undefined;
  /** id of the file or folder that an operator has accepted */
  accepted?: string;
  /** size and modification time of the file with `id`, when it was first mounted */
  stamp?: string | undefined;
  /** what each restarted container has mounted, by its id; its label describes only its first start */
  restarts?: [container: string, mounted: BindSource][] | undefined;
}

/** Most restarted containers that an entry records. A host's block has no addresses for more. */
const MAX_RESTARTS = 256;

/** Returns a text that changes with each write to the file. */
export const fileChangeStamp = ({ size, mtimeMs }: Stats): string => `${size}:${mtimeMs}`;

/** These file systems make up the numbers of inodes at each mount. */
const WITHOUT_INODES = /^(fuse.*|cifs|smb3?|vfat|exfat|9p|virtiofs|vboxsf)$/;

/**
 * Null if the path is missing, or if this agent may not look at it. `id` is empty if nothing identifies it.
 */
export const identifyPath = (path: string): { point: string; type: string; id: string } | null =>
  tryOr(null, () => {
    const stats = statSync(path, { bigint: true });
    const mount = mountContaining(realpathSync(path));
    // Device numbers change between boots, and a new folder may get the inode of a deleted one.
    const id = `${stats.isDirectory() ? 'folder' : 'file'}:${stats.ino}:${stats.birthtimeNs}`;
    return { ...mount, id: WITHOUT_INODES.test(mount.type) || stats.isSocket() ? '' : id };
  });

export class BindMountLedger {
  private readonly file: string | undefined;
  private readonly entries: Map<string, Entry>;

  /** Without a file, the entries are kept only in memory. */
  constructor(file: string | undefined) {
    this.file = file;
    this.entries = tryOr(new Map(), () => new Map(JSON.parse(readFileSync(file ?? '', 'utf8'))));
  }

  knows = (path: string): boolean => this.entries.has(path);

  /** True if the file system that the path lay on is not mounted. */
  isBare(path: string): boolean {
    const before = this.entries.get(path)?.point ?? '/';
    if (before === '/' || (identifyPath(path)?.point.length ?? 0) > before.length) return false;
    const { point, type } = mountContaining(before, readActiveMounts());
    return point !== before || type === 'autofs';
  }

  /**
   * Throws one line unless a task may start with these folders. It throws StartBlocked for a task that no
   * other host can take, so that it waits; other tasks fail here.
   */
  async expectMeant(folders: readonly BindMountPlan[], host: string): Promise<void> {
    for (const folder of folders) {
      const why = (await isMountResponsive(folder.path))
        ? this.doubtAbout(folder, host)
        : `the file server of ${folder.path} does not answer`;
      if (why !== null)
        throw folder.isWritten && folder.sharedAt === undefined
          ? new StartBlocked(`waiting: ${why}`)
          : new Error(why);
    }
  }

  private doubtAbout({ path, isWritten, sharedAt }: BindMountPlan, host: string): string | null {
    if (sharedAt !== undefined && !isShareMounted(path, sharedAt))
      return `the shared folder ${path} is not mounted`;
    const [before, now] = [this.entries.get(path), identifyPath(path)];
    if (!before || !now) return null;
    const accept = `is its disk mounted? \`${shoalCommand('volume', 'accept', path, '--host', host)}\` starts the task on the folder that is there now`;
    if (this.isBare(path)) return `${path} is on a mount point with nothing mounted: ${accept}`;
    // A tmpfs is new and empty after each boot.
    const isReplaced = isWritten && before.id && now.id && before.id !== now.id && now.type !== 'tmpfs';
    return isReplaced && emptyFolderFlag(path).isEmpty ? `${path} is a new, empty folder: ${accept}` : null;
  }

  /** Call this before a container starts with these folders. */
  note(folders: readonly BindMountPlan[]): void {
    for (const { path, isWritten } of folders) {
      const now = identifyPath(path);
      if (!now) continue;
      const entry: Entry = { ...this.entries.get(path), point: now.point };
      if (isWritten && (entry.id !== now.id || !entry.stamp)) {
        entry.id = now.id;
        entry.stamp = now.id.startsWith('file')
          ? tryOr(undefined, () => fileChangeStamp(statSync(path)))
          : undefined;
      }
      this.trySet(path, entry);
    }
  }

  firstStamp = (path: string): string | undefined => this.entries.get(path)?.stamp;

  /** Call this after `note`, before a stopped container starts again. */
  noteRestart(container: string, all: readonly BindSource[]): void {
    for (const mounted of all) {
      const entry = this.entries.get(mounted.path);
      const others = (entry?.restarts ?? []).filter(([id]) => id !== container).slice(-MAX_RESTARTS);
      if (entry) this.trySet(mounted.path, { ...entry, restarts: [...others, [container, mounted]] });
    }
  }

  /** Returns the source that a container has had mounted since its last start. */
  mountedBy = (container: string, labelled: BindSource): BindSource =>
    this.entries.get(labelled.path)?.restarts?.find(([id]) => id === container)?.[1] ?? labelled;

  /** A full disk must not keep a task from starting. The entry is stored with the next change. */
  private trySet = (path: string, entry: Entry): void => tryOr(undefined, () => this.set(path, entry));

  /** Compares the path with the file or folder that a container got. Null: it is the same. */
  changeOf(path: string, id: string): StaleBindMount['change'] | null {
    if (this.isBare(path)) return 'bare';
    if (isPathMissing(path)) return 'gone';
    const now = identifyPath(path)?.id;
    if (!id || !now || id === now) return null;
    return this.entries.get(path)?.accepted === now ? 'accepted' : 'replaced';
  }

  /** Accepts the file or folder that is at the path now. A missing folder is created again. */
  accept(path: string): void {
    const { id, restarts } = this.entries.get(path) ?? {};
    if (isPathMissing(path) && (id === undefined || id.startsWith('file')))
      throw new Error(`${path} is missing: create or restore it first`);
    if (isPathMissing(path)) mkdirSync(path, { recursive: true });
    const now = identifyPath(path);
    if (now) this.set(path, { point: now.point, id: id && now.id, accepted: now.id, restarts });
  }

  forget = (path: string): void => this.set(path);

  private set(path: string, entry?: Entry): void {
    if (JSON.stringify(entry) === JSON.stringify(this.entries.get(path))) return;
    if (entry) this.entries.set(path, entry);
    else this.entries.delete(path);
    if (this.file) writeStateFile(this.file, JSON.stringify([...this.entries]), { mode: 0o600, sync: true });
  }
}
