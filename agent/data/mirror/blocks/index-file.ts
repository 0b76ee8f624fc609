/** Stores the index of a complete copy, or builds one from the files of an interrupted copy. */
import { closeSync, fsyncSync, openSync } from 'node:fs';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { syncFolder } from '../../../base/state-file.ts';
import { dataIn, indexIn } from '../home.ts';
import { Batch, framesIn, writeAll } from './frames.ts';
import { scan } from './scan.ts';
import { stepsOf } from './source.ts';
import { newKey } from './sums.ts';
import { Tree } from './tree.ts';

/** Yields an index in the form that both its file and the sender get. */
export function* indexBytes(tree: Tree, isKept = false): Generator<Buffer> {
  const batch = new Batch();
  batch.add({ kind: 'index', key: tree.key, isKept });
  for (const change of tree.changes()) if (batch.add(change)) yield batch.take();
  batch.add({ kind: 'done' });
  yield batch.take();
}

export async function writeIndex(home: string, number: number, tree: Tree): Promise<void> {
  const fd = openSync(indexIn(home, number), 'w', 0o600);
  try {
    for (const bytes of indexBytes(tree)) writeAll(fd, bytes);
    fsyncSync(fd);
  } finally {
    closeSync(fd);
  }
  await syncFolder(home);
}

export function readIndex(home: string, number: number): Tree {
  const fd = openSync(indexIn(home, number), 'r');
  try {
    let tree: Tree | undefined;
    for (const { message } of framesIn(fd)) {
      if (message.kind === 'index') tree = new Tree(message.key);
      else if (message.kind === 'put' || message.kind === 'stripe') tree?.apply(message);
      else if (message.kind === 'done' && tree) return tree;
    }
    throw new Error(`${indexIn(home, number)} is damaged`);
  } finally {
    closeSync(fd);
  }
}

/** Reads all files of the copy. The index has no stamps, so the sender reads all of its files too, but sends no block twice. */
export async function rebuildIndex(home: string): Promise<Tree> {
  const source = { folder: dataIn(home), tree: new Tree(newKey()), reflinks: null, hasStamps: false };
  const onGone = (): never => {
    throw new Error(`another program is changing ${source.folder}`);
  };
  let steps = 0;
  for (const _ of stepsOf(source, scan(source.folder, onGone), onGone))
    if (++steps % 100 === 0) await nextTurn();
  source.tree.top.entry.origin = '';
  return source.tree;
}
