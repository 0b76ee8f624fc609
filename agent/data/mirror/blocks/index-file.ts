/** Stores the index of a complete copy, or builds one from the files of an interrupted copy. */
import { closeSync, fsyncSync, openSync } from 'node:fs';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { syncFolder } from '../../../base/state-file.ts';
import { mirrorDataPath, mirrorIndexFile } from '../paths.ts';
import { FrameBatch, framesFromFile, writeAll } from './frames.ts';
import { scanFolder } from './scan.ts';
import { syncSteps } from './source.ts';
import { newChecksumKey } from './sums.ts';
import { MirrorIndex } from './tree.ts';

/** Yields an index in the form that both its file and the sender get. */
export function* encodeMirrorIndex(tree: MirrorIndex, isKept = false): Generator<Buffer> {
  const batch = new FrameBatch();
  batch.add({ kind: 'index', key: tree.key, isKept });
  for (const change of tree.changes()) if (batch.add(change)) yield batch.take();
  batch.add({ kind: 'done' });
  yield batch.take();
}

export async function writeMirrorIndex(home: string, number: number, tree: MirrorIndex): Promise<void> {
  const fd = openSync(mirrorIndexFile(home, number), 'w', 0o600);
  try {
    for (const bytes of encodeMirrorIndex(tree)) writeAll(fd, bytes);
    fsyncSync(fd);
  } finally {
    closeSync(fd);
  }
  await syncFolder(home);
}

export function readMirrorIndex(home: string, number: number): MirrorIndex {
  const fd = openSync(mirrorIndexFile(home, number), 'r');
  try {
    let tree: MirrorIndex | undefined;
    for (const { message } of framesFromFile(fd)) {
      if (message.kind === 'index') tree = new MirrorIndex(message.key);
      else if (message.kind === 'put' || message.kind === 'stripe') tree?.apply(message);
      else if (message.kind === 'done' && tree) return tree;
    }
    throw new Error(`${mirrorIndexFile(home, number)} is damaged`);
  } finally {
    closeSync(fd);
  }
}

/**
 * Reads all files of the copy. The index has no stamps, so the sender reads all of its files too, but sends
 * no block twice.
 */
export async function rebuildMirrorIndex(home: string): Promise<MirrorIndex> {
  const source = {
    folder: mirrorDataPath(home),
    tree: new MirrorIndex(newChecksumKey()),
    reflinks: null,
    hasStamps: false,
  };
  const onGone = (): never => {
    throw new Error(`another program is changing ${source.folder}`);
  };
  let steps = 0;
  for (const _ of syncSteps(source, scanFolder(source.folder, onGone), onGone))
    if (++steps % 100 === 0) await nextTurn();
  source.tree.top.entry.origin = '';
  return source.tree;
}
