/** Gives a configuration to `wg`. It opens its input by name, which fails for the socket that Node gives a child as standard input. */
import { randomUUID } from 'node:crypto';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { run } from '../../base/system/tools.ts';

/** Ubuntu's AppArmor profile lets `wg` read no other folder. */
const FOLDER = '/etc/wireguard';

async function writeIn(folder: string, text: string): Promise<string> {
  // `wg-quick` takes names that end with `.conf` for its own.
  const file = `${folder}/.shoal-${randomUUID()}`;
  await mkdir(folder, { recursive: true, mode: 0o700 });
  await writeFile(file, text, { mode: 0o600, flag: 'wx' }).catch(async (error) => {
    await rm(file, { force: true });
    throw error;
  });
  return file;
}

/** Keeps the sessions of peers that stay. `runDir` serves where /etc is full or read-only. */
export async function configureDevice(device: string, text: string, runDir: string): Promise<void> {
  const file = await writeIn(FOLDER, text).catch(() => writeIn(runDir, text));
  try {
    await run('wg', ['syncconf', device, file]);
  } catch (error) {
    // Each try has another file, and the same fault should read the same.
    if (error instanceof Error) error.message = error.message.replace(` ${file}`, '');
    throw error;
  } finally {
    await rm(file, { force: true });
  }
}
