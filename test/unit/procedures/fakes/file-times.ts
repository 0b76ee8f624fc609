/**
 * Virtual times for files. The kernel stamps them by the real clock, so an agent sees only the times that a
 * test has given.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { TRUE_WALL_MS } from '../../../../sim/machine/clocks.ts';
import type { World } from '../../../../sim/world/world.ts';
import { type Files, writeFiles } from './files.ts';
import { ask, currentLife, outside } from './life.ts';

/** No test plays this long, so a later time is of the real clock. */
const LAST_VIRTUAL_MS = TRUE_WALL_MS + 30 * 86_400_000;

export function writeDatedFiles({ now }: World, folder: string, files: Files): void {
  const seconds = (TRUE_WALL_MS + now) / 1_000;
  writeFiles(folder, files);
  for (const name of Object.keys(files)) outside(() => fs.utimesSync(join(folder, name), seconds, seconds));
}

function datedStats(path: string): fs.Stats {
  const stats = fs.lstatSync(path);
  return Object.assign(stats, { ctimeMs: stats.mtimeMs < LAST_VIRTUAL_MS ? stats.mtimeMs : 0 });
}

/** Call this after `fakeMachine`. */
export function fakeFileTimes(): void {
  const { lstat, readdir } = fs.promises;
  Reflect.set(fs.promises, 'lstat', (path: string) => {
    const life = currentLife();
    return life ? ask(life, () => datedStats(path)) : lstat(path);
  });
  Reflect.set(fs.promises, 'readdir', (path: string, options?: { withFileTypes: true }) => {
    const life = currentLife();
    return life && options ? ask(life, () => fs.readdirSync(path, options)) : readdir(path, options!);
  });
  syncBuiltinESMExports();
}
