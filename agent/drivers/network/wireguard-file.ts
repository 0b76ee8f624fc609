/**
 * Gives a configuration to `wg`. It opens its input by name, which fails for the socket that Node gives a
 * child as standard input.
 */

import { mkdir, rm, writeFile } from 'node:fs/promises';
import { execTool } from '../../base/system/tools.ts';
import type { WireGuardKeys } from './wireguard-config.ts';

/** Ubuntu's AppArmor profile lets `wg` read no other folder. */
const FOLDER = '/etc/wireguard';

export interface WireGuardOptions {
  keys: WireGuardKeys;
  /** the folder for the configuration while `wg` reads it, if /etc cannot be written */
  runDir: string;
}

async function writeIn(folder: string, name: string, text: string): Promise<string> {
  const file = `${folder}/${name}`;
  await mkdir(folder, { recursive: true, mode: 0o700 });
  // An agent that was killed may have left the file.
  await rm(file, { force: true });
  await writeFile(file, text, { mode: 0o600, flag: 'wx' }).catch(async (error) => {
    await rm(file, { force: true });
    throw error;
  });
  return file;
}

/** Applies the configuration with `wg syncconf`, which keeps the sessions of unchanged peers. */
export async function applyWireGuardConfig(
  device: string,
  text: string,
  { keys: { key }, runDir }: WireGuardOptions,
): Promise<void> {
  // Agents of one machine may share /etc. `wg-quick` takes names that end with `.conf` for its own.
  const name = `.shoal-${device}-${key.replace(/\W/g, '').slice(0, 8)}`;
  const file = await writeIn(FOLDER, name, text).catch(() => writeIn(runDir, name, text));
  try {
    await execTool('wg', ['syncconf', device, file]);
  } finally {
    await rm(file, { force: true });
  }
}
