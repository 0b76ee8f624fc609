/** Flat folders as values. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { outside } from './life.ts';

export type Files = Record<string, string>;

export const readFiles = (folder: string): Files =>
  Object.fromEntries(readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'utf8')]));

export const writeFiles = (folder: string, files: Files): void =>
  outside(() => {
    mkdirSync(folder, { recursive: true });
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  });

/** A copy that breaks off has only these files. */
export const firstHalf = (files: Files): Files => Object.fromEntries(Object.entries(files).slice(0, 1));
