// Deploys the projects of examples/ as their READMEs say, from a copy on the first host.
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { REPO } from '../agent.ts';
import type { Bed, Result } from '../bed.ts';

export interface Example {
  folder: string;
  /** Replaces a text in one of its files. Throws if the text is not there. */
  edit(file: string, from: string | RegExp, to: string): void;
  /** Takes all edits of one file back. */
  revert(file: string): void;
  /** Runs a command in the folder. */
  run(...argv: string[]): Promise<Result>;
  /** Runs `shoal deploy` in the folder. Throws all that it printed if it fails. */
  deploy(...flags: string[]): Promise<void>;
}

export function copyExample(bed: Bed, name: string): Example {
  const folder = join(bed.host(1).dir, name);
  cpSync(join(REPO, 'examples', name), folder, { recursive: true });
  writeFileSync(join(folder, 'db_password.txt'), 'only-for-tests\n');
  const run = (...argv: string[]) => bed.exec(1, argv, { cwd: folder, timeoutMs: 400_000 });
  return {
    folder,
    run,
    revert: (file) => cpSync(join(REPO, 'examples', name, file), join(folder, file)),
    edit: (file, from, to) => {
      const text = readFileSync(join(folder, file), 'utf8');
      if (text.replace(from, to) === text) throw new Error(`examples/${name}/${file} has no ${from}`);
      writeFileSync(join(folder, file), text.replace(from, to));
    },
    deploy: async (...flags) => {
      const { code, stdout, stderr } = await run('shoal', 'deploy', '--timeout', '5m', ...flags);
      if (code !== 0) throw new Error(`the deploy of ${name} ended with ${code}:\n${stdout}${stderr}`);
    },
  };
}
