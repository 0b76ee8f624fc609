/** Reads configs, secrets and logins from the core when the engine needs them. */

import { statfsSync } from 'node:fs';
import { join } from 'node:path';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import type { StateReader } from '../../../protocol/base/state.ts';
import { readFileContent } from '../../../protocol/model/objects/files/content.ts';
import { loadObject } from '../../../protocol/model/objects/store.ts';
import { registryLoginType } from '../../../protocol/model/objects/types/login.ts';
import type { Settings } from '../../base/settings.ts';
import type { ConfigFileStorage } from './with-files.ts';

/** `read` is null until the loop runs. No container starts before that. */
interface Core {
  read: StateReader | null;
}

export const configFileStorage = (
  { dataDir, runDir }: Pick<Settings, 'dataDir' | 'runDir'>,
  host: HostId,
  core: Core,
): ConfigFileStorage => ({
  configs: `${dataDir}/configs`,
  secrets: () => secretsTmpfsFolder(runDir, host),
  read: (version) => core.read?.((state) => readFileContent(state, version)) ?? null,
});

/** Finds the login for a registry, as JSON. */
export const registryLoginReader =
  (core: Core) =>
  (registry: string): string | null => {
    const held = core.read?.((state) => loadObject(state, registryLoginType, registry)?.bytes);
    return held ? Buffer.from(held).toString() : null;
  };

const TMPFS = 0x01021994;
const RAMFS = 0x858458f6;

const isMemory = (folder: string): boolean =>
  tryOr(false, () => [TMPFS, RAMFS].includes(statfsSync(folder).type));

/**
 * Finds a folder on a tmpfs or ramfs for secrets in plain text. Throws one line if there is none: secrets are
 * never written to a disk.
 */
function secretsTmpfsFolder(runDir: string, host: string): string {
  if (isMemory(runDir)) return join(runDir, 'secrets');
  if (isMemory('/dev/shm')) return join('/dev/shm', `shoal-${host}`);
  throw new Error(`secrets need a tmpfs, and neither ${runDir} nor /dev/shm is one: mount one of them`);
}
