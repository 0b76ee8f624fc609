// Makes restic's image from conda-forge's build, with busybox and ssh as in the official image.
import { cpSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { RESTIC_IMAGE } from '../../protocol/base/formats/backups.ts';
import type { Bed } from './bed.ts';
import { condaProgram } from './conda.ts';
import { loadFolder } from './load-folder.ts';
import { run } from './run.ts';
import { setUp } from './setup.ts';

/** Older than the default image, since no later build could be fetched from conda-forge. */
export const testedRestic = condaProgram('restic', '0.18.1');

/** Gives all hosts of a bed the image that shoal would pull. */
export async function prepareResticImage(bed: Bed): Promise<void> {
  for (const ready of [await setUp(console.warn, ['ssh']), await testedRestic.fetch()])
    if (!ready.ok) throw new Error(ready.why);
  const dir = mkdtempSync(join(bed.host(1).dir, 'image-'));
  const root = join(dir, 'files');
  const libraries =
    (await run(['ldd', testedRestic.path, '/usr/bin/ssh'])).stdout.match(/\/\S+(?= \()/g) ?? [];
  cpSync(testedRestic.path, join(root, 'usr/bin/restic'));
  for (const path of ['/usr/bin/ssh', '/bin/busybox', ...libraries])
    cpSync(realpathSync(path), join(root, path));
  for (const name of ['sh', 'base64']) symlinkSync('busybox', join(root, 'bin', name));
  for (const name of ['etc', 'tmp', 'root']) mkdirSync(join(root, name));
  writeFileSync(join(root, 'etc/passwd'), 'root:x:0:0:root:/root:/bin/sh\n');
  await loadFolder(bed, RESTIC_IMAGE, root, { Entrypoint: ['/usr/bin/restic'] });
  rmSync(dir, { recursive: true });
}
