/** The project's own files as a map from path to text, read from the disk or made by a test. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Paths relative to the root, with slashes. */
export type Tree = ReadonlyMap<string, string>;

export const ROOT = join(import.meta.dirname, '../..');
/** names to skip; `.git` is a file in a linked work tree */
const SKIPPED = new Set(['node_modules', 'coverage', 'dist', '.git']);
const MAX_BYTES = 2_000_000;

/** Reads every text file, including hidden ones, but skips hidden folders. */
export function readTree(root = ROOT): Tree {
  const files = new Map<string, string>();
  const visit = (folder: string): void => {
    for (const entry of readdirSync(join(root, folder), { withFileTypes: true })) {
      if (SKIPPED.has(entry.name)) continue;
      const path = folder ? `${folder}/${entry.name}` : entry.name;
      if (entry.isDirectory() && !entry.name.startsWith('.')) visit(path);
      else if (entry.isFile()) addText(files, path, readFileSync(join(root, path)));
    }
  };
  visit('');
  return files;
}

function addText(files: Map<string, string>, path: string, bytes: Buffer): void {
  if (bytes.length <= MAX_BYTES && !bytes.includes(0)) files.set(path, bytes.toString('utf8'));
}

/** The project's TypeScript files, or only those of one folder. */
export const scripts = (tree: Tree, ...folders: string[]): [path: string, text: string][] =>
  [...tree].filter(
    ([path]) => /\.tsx?$/.test(path) && (folders.length === 0 || folders.includes(topOf(path))),
  );

export const topOf = (path: string): string => path.slice(0, Math.max(0, path.indexOf('/')));

export function lineOf(text: string, offset: number): number {
  let line = 1;
  for (let at = text.indexOf('\n'); at >= 0 && at < offset; at = text.indexOf('\n', at + 1)) line++;
  return line;
}
