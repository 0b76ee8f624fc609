/** Keeps the protection that a bind mount has from its parent folders, when its data gets another host. */

import { chmodSync, chownSync, existsSync, mkdirSync, readdirSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { isBindPath } from '../../../protocol/base/formats/folder.ts';
import { shellQuote } from '../../../protocol/base/text/shell-word.ts';
import { flag, integer, list, object, optional } from '../../../protocol/base/wire/shape.ts';
import type { Engine } from './engine.ts';

const id = integer(0, 2 ** 32 - 2);
/** `shields`: the folder keeps other accounts from data whose own mode would let them in. */
const parentShape = object({ mode: integer(0, 0o7777), uid: id, gid: id, shields: optional(flag) });
export const parentFoldersShape = list(parentShape, 2_048);

/** The modes and owners of the folders above a path, the innermost first. */
export type ParentFolders = { mode: number; uid: number; gid: number; shields?: boolean | undefined }[];

const OTHERS = 0o007;
const keepsOthersOut = (mode: number): boolean => (mode & 0o001) === 0;

const parentsOf = (path: string): string[] =>
  dirname(path) === path ? [] : [dirname(path), ...parentsOf(dirname(path))];

/** A named volume has none, since the engine's own folder protects it. */
export async function readParentFolders(
  engine: Pick<Engine, 'volumeFolder'>,
  volume: string,
): Promise<ParentFolders | undefined> {
  if (!isBindPath(volume)) return undefined;
  const folder = await engine.volumeFolder(volume);
  const isOpen = (statSync(folder).mode & OTHERS) !== 0;
  return parentsOf(folder).map((parent) => {
    const { mode, uid, gid } = statSync(parent);
    return { mode: mode & 0o7777, uid, gid, shields: isOpen && keepsOthersOut(mode) };
  });
}

/**
 * Creates the missing parents like those of the source. The innermost is private if its mode is not known, or
 * if an existing parent lacks the protection of the source's. Throws if no new parent can give that.
 */
export function createParentFolders(path: string, ofSource: ParentFolders = []): void {
  const parents = parentsOf(path);
  const isInnermostNew = !existsSync(dirname(path));
  for (const [depth, parent] of [...parents.entries()].reverse()) {
    if (existsSync(parent)) continue;
    mkdirSync(parent, { recursive: true, mode: 0o700 });
    const like = ofSource[depth];
    if (like && process.getuid?.() === 0) chownSync(parent, like.uid, like.gid);
    chmodSync(parent, like?.mode ?? (depth === 0 ? 0o700 : 0o755));
  }
  const shield = ofSource.findIndex(({ shields }) => shields);
  if (shield < 0 || parents.some((parent) => keepsOthersOut(statSync(parent).mode))) return;
  if (isInnermostNew) chmodSync(dirname(path), statSync(dirname(path)).mode & 0o7777 & ~OTHERS);
  else if (!hasData(path))
    throw new Error(
      `every account on this host could read ${path}, which a parent folder kept private before: run \`chmod o-rwx ${shellQuote(parents[shield] ?? dirname(path))}\` here, and try again`,
    );
}

/** Whoever keeps the data in an open place already has chosen that. */
function hasData(path: string): boolean {
  const found = statSync(path, { throwIfNoEntry: false });
  return found !== undefined && (!found.isDirectory() || readdirSync(path).length > 0);
}
