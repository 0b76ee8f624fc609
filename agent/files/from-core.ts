/** Reads configs, secrets and logins from the core when the engine needs them. */
import { readContent } from '../../protocol/files/content.ts';
import { loginOf } from '../../protocol/files/logins.ts';
import type { HostId } from '../../protocol/identity.ts';
import type { Loop } from '../loop/loop.ts';
import type { Settings } from '../settings.ts';
import { memoryFolder } from './memory.ts';
import type { FilePlaces } from './with-files.ts';

/** `read` is null until the loop runs. No container starts before that. */
interface Core {
  read: Loop['read'] | null;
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
    const held = core.read?.((state) => loginOf(state, registry));
    return held ? Buffer.from(held).toString() : null;
  };
