/**
 * The commands of restic that shoal uses, on a repository in memory. test/hosts and test/long/data have
 * restic itself.
 */
import { type Files, firstHalf, readFiles, writeFiles } from './files.ts';

export interface Saved {
  id: string;
  hostname: string;
  paths: string[];
  tags: string[];
  files: Files;
}

/** null: the repository was not created yet */
export type Repository = {
  snapshots: Saved[] | null;
  isReadOnly?: boolean;
  /** the exclusive lock of a restic that was killed */
  hasStaleLock?: boolean;
  forgotten?: number;
  /** the store refuses to delete, and `forget` ends with this code */
  refusedDeleteCode?: number;
};

export interface Invocation {
  args: string[];
  /** the files that the first line of the input has written */
  given: Files;
  /** the last mount, which has the data */
  mounted: string;
}

/**
 * Pauses where the container may be stopped with its work half done. Returns the exit code and the output.
 */
export function* restic(
  repository: Repository,
  { args, given, mounted }: Invocation,
): Generator<string, [number, unknown]> {
  const flags = (name: string): string[] =>
    args.flatMap((word) => (word.startsWith(`--${name}=`) ? word.slice(name.length + 3) : []));
  const [stdinName] = flags('stdin-filename');
  const path = stdinName ?? args.at(-1) ?? '';
  if (repository.isReadOnly && !args.includes('--no-lock')) return [1, ''];
  if (args[0] === 'unlock') repository.hasStaleLock = false;
  if (repository.hasStaleLock && !args.includes('--no-lock')) return [11, ''];
  if (args[0] === 'init') repository.snapshots = [];
  const { snapshots } = repository;
  if (!snapshots) return [10, ''];
  const found = snapshots.find(({ id }) => args.some((word) => word.startsWith(id)));
  switch (args[0]) {
    case 'init':
    case 'unlock':
    case 'cat':
    case 'prune':
      return [0, ''];
    case 'snapshots':
      return [0, snapshots];
    case 'dump':
      // The archive of an image has no content here.
      return found?.paths.includes(path) ? [0, JSON.parse(found.files[path] ?? '""')] : [1, ''];
    case 'backup': {
      const id = String(snapshots.length + (repository.forgotten ?? 0)).padStart(64, 'a');
      const files = path in given ? { [path]: given[path]! } : stdinName ? {} : readFiles(mounted);
      snapshots.push({ id, hostname: flags('host')[0]!, paths: [path], tags: flags('tag'), files });
      return [0, { snapshot_id: id, total_bytes_processed: 1, data_added_packed: 1 }];
    }
    case 'restore':
      writeFiles(mounted, firstHalf(found!.files));
      yield 'restore half of a volume';
      writeFiles(mounted, found!.files);
      return [0, ''];
    case 'forget': {
      // Any other rule than `last` keeps only the newest backup, as if all were of one hour.
      const kept = Number(flags('keep-last')[0] ?? 1);
      const manifests = snapshots.filter(
        ({ tags, hostname }) => tags.includes('manifest') && flags('host').includes(hostname),
      );
      const groups = [...Map.groupBy(manifests, ({ hostname }) => hostname).values()];
      if (args.includes('--dry-run')) return [0, groups.map((all) => ({ remove: all.slice(0, -kept) }))];
      if (repository.refusedDeleteCode !== undefined) return [repository.refusedDeleteCode, ''];
      repository.snapshots = snapshots.filter(({ id }) => !args.includes(id));
      repository.forgotten = (repository.forgotten ?? 0) + snapshots.length - repository.snapshots.length;
      return [0, ''];
    }
    default:
      throw new Error(`there is no fake of restic ${args.join(' ')}`);
  }
}
