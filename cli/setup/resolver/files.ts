/**
 * Reads and changes the files of a host's resolver. They lie below a root, which is not `/` for the image of
 * a host.
 */
import {
  chmodSync,
  closeSync,
  existsSync,
  fstatSync,
  ftruncateSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, isAbsolute, join, resolve } from 'node:path';

/** Paths are those on the host, such as `/etc/resolv.conf`, wherever the root is. */
export interface Files {
  /** text of a file; null if there is no such file */
  read(path: string): string | null;
  /** sorted paths of the files in a folder; null if there is no such folder */
  list(folder: string): string[] | null;
  /** path behind all symbolic links, including those of folders */
  target(path: string): string;
}

/** Text of one file before and after a change; null means no such file. */
export interface Edit {
  path: string;
  before: string | null;
  after: string | null;
}

const MAX_LINKS = 8;

const isLink = (path: string): boolean =>
  lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() ?? false;

export function filesBelow(root: string): Files {
  /** Follows links part by part. The kernel would follow absolute links of folders out of the root. */
  const target = (path: string): string => {
    const left = path.split('/');
    let at = '/';
    for (let links = 0; left.length > 0;) {
      const next = resolve(at, left.shift() ?? '');
      if (!isLink(join(root, next)) || ++links > MAX_LINKS) {
        at = next;
        continue;
      }
      const to = readlinkSync(join(root, next));
      if (isAbsolute(to)) at = '/';
      left.unshift(...to.split('/'));
    }
    return at;
  };
  return {
    target,
    read(path) {
      const at = join(root, target(path));
      return existsSync(at) ? readFileSync(at, 'utf8') : null;
    },
    list(folder) {
      const at = join(root, target(folder));
      if (!existsSync(at)) return null;
      return readdirSync(at)
        .sort()
        .map((name) => join(folder, name));
    },
  };
}

/** Marks a file whose folder was created with it, so that removing the file removes the folder too. */
export const OWN_FOLDER = '# Its folder was made for it.';

export function apply(root: string, { path, before, after }: Edit): void {
  const at = join(root, filesBelow(root).target(path));
  if (after !== null) {
    mkdirSync(dirname(at), { recursive: true });
    write(at, after);
    return;
  }
  rmSync(at);
  const others = readdirSync(dirname(at));
  if (before?.includes(OWN_FOLDER) && others.length === 0) rmdirSync(dirname(at));
}

/**
 * Overwrites a file in place, which keeps its owner, mode, security label and mounts. The text is written at
 * once and no shorter than before, so that programs read either the old text or the new one.
 */
function write(path: string, text: string): void {
  if (!existsSync(path)) {
    writeFileSync(path, text);
    // Set the mode explicitly, since the caller's umask may hide the file from other users.
    return chmodSync(path, 0o644);
  }
  const bytes = Buffer.from(text);
  const file = openSync(path, 'r+');
  try {
    const left = Math.max(0, fstatSync(file).size - bytes.length);
    writeFileSync(file, Buffer.concat([bytes, Buffer.alloc(left, '\n')]));
    ftruncateSync(file, bytes.length);
  } finally {
    closeSync(file);
  }
}
