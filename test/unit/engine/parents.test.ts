/** The parents that a moved or restored folder gets on a host that has some of them already (rule D6). */
import { chmodSync, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { createParentFolders, readParentFolders } from '../../../agent/drivers/engine/parents.ts';

/** Makes the folders with their modes, below one that everybody may enter. */
function hostWith(modes: Record<string, number>): string {
  const root = mkdtempSync('/tmp/shoal-parents-');
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const [path, mode] of Object.entries({ '': 0o755, ...modes })) {
    mkdirSync(root + path, { recursive: true });
    chmodSync(root + path, mode);
  }
  return root;
}

const modesOf = (root: string) => ['/ann', '/ann/shop'].map((path) => statSync(root + path).mode & 0o777);

async function moveTo(target: string, mode = 0o755): Promise<void> {
  const source = hostWith({ '/ann': 0o700, '/ann/shop': 0o755, '/ann/shop/data': mode });
  const parents = await readParentFolders({ volumeFolder: async (path) => path }, `${source}/ann/shop/data`);
  createParentFolders(`${target}/ann/shop/data`, parents);
}

it('a new parent protects the folder in place of an existing one that is wider', async () => {
  const target = hostWith({ '/ann': 0o755 });
  await moveTo(target);
  expect(modesOf(target)).toEqual([0o755, 0o750]);
});

it('without a new parent the move is refused, unless the data is private by itself or is there already', async () => {
  const target = hostWith({ '/ann': 0o755, '/ann/shop': 0o755, '/ann/shop/data': 0o755 });
  await expect(moveTo(target)).rejects.toThrow(`chmod o-rwx ${target}/ann\``);
  await moveTo(target, 0o700);
  writeFileSync(`${target}/ann/shop/data/rows`, '');
  await moveTo(target);
  expect(modesOf(target)).toEqual([0o755, 0o755]);
  await moveTo(hostWith({ '/ann': 0o755, '/ann/shop': 0o750 }));
});

it('without saved modes, only the innermost new parent is private', () => {
  const target = hostWith({});
  createParentFolders(`${target}/ann/shop/data`);
  expect(modesOf(target)).toEqual([0o755, 0o700]);
});
