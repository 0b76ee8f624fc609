/** Ways in which a disk damages the folder of a store. */
import { randomBytes } from 'node:crypto';
import { readdirSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const filesOf = (store: string): string[] =>
  readdirSync(store)
    .map((name) => join(store, name))
    .filter((path) => statSync(path).isFile());

export const DAMAGES = {
  'cut short': (store: string): void => {
    for (const file of filesOf(store)) truncateSync(file, Math.floor(statSync(file).size / 2));
  },
  overwritten: (store: string): void => {
    for (const file of filesOf(store)) writeFileSync(file, randomBytes(Math.max(64, statSync(file).size)));
  },
  'half gone': (store: string): void => {
    for (const file of filesOf(store)) if (/MANIFEST|CURRENT/.test(file)) rmSync(file);
  },
};
