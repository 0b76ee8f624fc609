/** Loads compose files from texts, which it writes into a folder of their own. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect } from 'vitest';
import { type Loaded, loadCompose } from '../../../cli/compose/load.ts';
import type { LoadOptions } from '../../../cli/compose/names.ts';
import { ComposeError } from '../../../cli/compose/report.ts';
import { checkSpec } from '../../../protocol/model/services/check.ts';

export interface Options {
  stack?: string;
  env?: Record<string, string>;
  /** A folder that stays, in place of a new one. */
  cwd?: string;
  /** Other files in the folder, such as `.env`. */
  beside?: Record<string, string | Uint8Array>;
  /** `shoal stack config` could not show it. */
  isUnprintable?: boolean;
  /** Flags of the command line. They replace the names of `texts`. */
  flags?: Pick<LoadOptions, 'files' | 'envFiles' | 'profiles'>;
}

/**
 * Names the files a.yaml, b.yaml ... in their order, and expects that an agent accepts the services, and that
 * the merged file gives them too.
 */
export const load = (texts: string | string[], options: Options = {}): Loaded => {
  const cwd = options.cwd ?? mkdtempSync(join(tmpdir(), 'shoal-compose-'));
  try {
    const files = [texts].flat().map((text, index) => {
      const name = `${'abc'[index]}.yaml`;
      writeFileSync(join(cwd, name), text);
      return name;
    });
    for (const [name, text] of Object.entries(options.beside ?? {})) {
      mkdirSync(dirname(join(cwd, name)), { recursive: true });
      writeFileSync(join(cwd, name), text);
    }
    const { stack = 'st', env = {}, flags } = options;
    const loaded = loadCompose({ files, stack, cwd, env, ...flags });
    for (const service of loaded.services) expect(checkSpec(service)).toEqual({ spec: service });
    if (!options.isUnprintable) expect(loaded.merged(loaded.services), 'the merged file').not.toBeNull();
    return loaded;
  } finally {
    if (!options.cwd) rmSync(cwd, { recursive: true });
  }
};

/** Returns one line for each mistake, without the headline that stands above several. */
export const mistakes = (texts: string | string[], options: Options = {}): string[] => {
  try {
    load(texts, options);
  } catch (error) {
    if (!(error instanceof ComposeError)) throw error;
    const lines = error.message.split('\n');
    return lines.length === 1 ? lines : lines.slice(1);
  }
  return [];
};

/** Returns a file with one service `web` on busybox and these lines below it. */
export const withKeys = (...lines: string[]): string =>
  ['services:', '  web:', '    image: busybox', ...lines.map((line) => `    ${line}`), ''].join('\n');
