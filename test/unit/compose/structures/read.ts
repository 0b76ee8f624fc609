/**
 * The files of this folder have the keys and the forms of values of compose files that people run. Names and
 * texts are made up. What their authors had beside them, and in their environment, stands at the end of each.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';

export interface Structure {
  text: string;
  env: Record<string, string>;
  beside: Record<string, string>;
}

/** Stands for the folder of the files in what is recorded. */
export const FOLDER = '/files';

export const STRUCTURES = readdirSync(import.meta.dirname).filter((name) => name.endsWith('.yml'));

export const readStructure = (name: string): Structure => {
  const whole = readFileSync(join(import.meta.dirname, name), 'utf8');
  const end = whole.search(/^x-(variables|files):/m);
  const { 'x-variables': env = {}, 'x-files': beside = {} } = end < 0 ? {} : parse(whole.slice(end));
  return { text: end < 0 ? whole : whole.slice(0, end), env, beside };
};
