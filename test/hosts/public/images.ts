// Makes images of programs of this machine, with their libraries, and with busybox for health checks.
import { cpSync, mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { libraryPathOf } from '../../../cli/demo/image.ts';
import type { Hosts } from '../bed.ts';
import { loadFolder } from '../load-folder.ts';
import { run } from '../run.ts';
import { testedCaddy } from './caddy.ts';

export const CADDY_IMAGE = 'shoal/caddy:test';
/** The tested Caddy, unless SHOAL_TEST_CADDY names another program. */
export const CADDY = process.env.SHOAL_TEST_CADDY ?? testedCaddy.path;
/** The Caddy of Debian 12, the oldest that shoal supports. */
export const OLD_CADDY = '/usr/bin/caddy';
/** Runs `app.mjs`. */
export const APP_IMAGE = 'shoal/app:test';

export async function prepareCaddyImage(bed: Hosts, image = CADDY_IMAGE, program = CADDY): Promise<void> {
  const fetched = await testedCaddy.fetch();
  if (!fetched.ok) throw new Error(fetched.why);
  await importProgram(bed, image, { '/usr/bin/caddy': program });
}

export async function preparePublicImages(bed: Hosts): Promise<void> {
  await prepareCaddyImage(bed);
  await importProgram(bed, APP_IMAGE, {
    '/node': process.execPath,
    '/app.mjs': join(import.meta.dirname, 'app.mjs'),
  });
}

/** `files`: sources by their place in the image. These places together are its command. */
export async function importProgram(bed: Hosts, image: string, files: Record<string, string>): Promise<void> {
  const dir = mkdtempSync(join(bed.host(1).dir, 'image-'));
  const [program = ''] = Object.values(files);
  // A program without libraries may still need the loader, which ldd then names only for the shell.
  const libraries = (await run(['ldd', program, '/bin/sh'])).stdout.match(/\/\S+(?= \()/g) ?? [];
  const all = {
    ...files,
    '/busybox': '/bin/busybox',
    ...Object.fromEntries(libraries.map((path) => [path, path])),
  };
  for (const [place, source] of Object.entries(all)) cpSync(realpathSync(source), join(dir, 'files', place));
  await loadFolder(bed, image, join(dir, 'files'), {
    Cmd: Object.keys(files),
    Env: [libraryPathOf(libraries)],
  });
  rmSync(dir, { recursive: true });
}
