/** Reads configs, secrets and logins from the core when the engine needs them. */

import type { HostId } from '../../../protocol/base/identity.ts';
import type { ReadState } from '../../../protocol/base/state.ts';
import { readContent } from '../../../protocol/model/objects/files/content.ts';
import { read } from '../../../protocol/model/objects/store.ts';
import { login } from '../../../protocol/model/objects/types/login.ts';
import type { Settings } from '../../base/settings.ts';
import { memoryFolder } from './memory.ts';
import type { FilePlaces } from './with-files.ts';

/** `read` is null until the loop runs. No container starts before that. */
interface Core {
  read: ReadState | null;
}

export const placesOf = (
  { dataDir, runDir }: Pick<Settings, 'dataDir' | 'runDir'>,
  host: HostId,
  core: Core,
): FilePlaces => ({
  configs: `${dataDir}/configs`,
  secrets: () => memoryFolder(runDir, host),
  read: (version) => core.read?.((state) => readContent(state, version)) ?? null,
});

/** Finds the login for a registry, as JSON. */
export const loginsFrom =
  (core: Core) =>
  (registry: string): string | null => {
    const held = core.read?.((state) => read(state, login, registry)?.bytes);
    return held ? Buffer.from(held).toString() : null;
  };
