/** The calls `volumes` and `removeVolume`: look up or delete volumes on another host. */
import type { Failure } from '../../../protocol/contract/errors.ts';
import type { HostId } from '../../../protocol/identity.ts';
import { isVolumeName } from '../../../protocol/records/volume.ts';
import { failure } from '../../../protocol/shared/errors.ts';
import {
  type Check,
  flag,
  integer,
  list,
  nullable,
  object,
  optional,
  ShapeError,
  text,
} from '../../../protocol/wire/shape.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { retry } from '../../base/waiting.ts';
import { type Asked, type Asking, askHosts } from '../../between/calls/ask-hosts.ts';
import { accept, begin, type Peer, receive, refuse, reply } from '../../between/calls/opening.ts';
import { type Engine, type StoredVolume, VolumeInUse } from '../../drivers/engine/engine.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import type { Loop } from '../../loop/loop.ts';

/** Most volumes in one request: a message has a size limit. */
export const MOST_VOLUMES = 10_000;
export const volumeName: Check<string> = (value, path) => {
  const read = text()(value, path);
  // Names become parts of paths.
  if (isVolumeName(read)) return read;
  throw new ShapeError(`${path}: expected the name of a volume`);
};
const question = object({
  names: list(volumeName, MOST_VOLUMES),
  isMeasured: flag,
  keys: optional(list(text(), MOST_VOLUMES)),
});
const stored = object({
  name: volumeName,
  bytes: nullable(integer()),
  isEmpty: optional(flag),
  device: optional(text(4096)),
});
const answer = object({ volumes: list(stored, MOST_VOLUMES) });

/** Longer than Docker's default stop timeout. A service may set a longer stop timeout. */
const ENDING_MS = 15_000;
const RETRY_MS = 200;

export async function serveVolumes(engine: Engine, request: unknown, stream: CallStream): Promise<void> {
  const { names, isMeasured, keys } = question(request, 'volumes');
  let volumes: StoredVolume[];
  try {
    volumes = await engine.volumes(names, isMeasured, keys);
  } catch (error) {
    return refuse(stream, 'NOT_RUNNING', firstLineOf(error));
  }
  await reply(stream, { volumes });
}

export type Looking = Asking & { engine: Engine };

/** Asks hosts which of these volumes they have. `keys` adds those with such a key in a Compose project. */
export const askVolumes = (
  member: Looking,
  hosts: HostId[],
  ms: number,
  names: readonly string[],
  { isMeasured = false, keys = [] }: { isMeasured?: boolean; keys?: readonly string[] } = {},
): Promise<Asked<StoredVolume[]>[]> =>
  askHosts(member, hosts, ms, {
    here: () => member.engine.volumes(names, isMeasured, keys),
    async there(stream, peer) {
      await begin(stream, 'volumes', { names, isMeasured, keys }, peer);
      return answer(await receive(stream), 'volumes').volumes;
    },
  });

/** Tasks that have moved to another host may still be ending here, so a volume in use is tried again for a while. */
const removeUnused = (engine: Engine, volume: string): Promise<void> =>
  retry(() => engine.removeVolume(volume), {
    everyMs: RETRY_MS,
    forMs: ENDING_MS,
    when: (error) => error instanceof VolumeInUse,
  });

/** Deletes a volume of this host, then records the deletion. Null: the volume is gone. */
export async function removeVolumeHere(
  engine: Engine,
  command: Loop['command'] | null,
  volume: string,
): Promise<Failure | null> {
  if (!command) return failure('NOT_RUNNING', 'its agent is still starting: try again in a few seconds');
  try {
    await removeUnused(engine, volume);
  } catch (error) {
    return failure('BUSY', firstLineOf(error));
  }
  return new Promise((resolve) => {
    command({ command: 'volumeGone', volume }, (result) => resolve(result.ok ? null : result.failure));
  });
}

const wanted = object({ volume: volumeName });

/** `remove` returns null once the volume is gone. */
export async function serveRemoveVolume(
  remove: (volume: string) => Promise<Failure | null>,
  request: unknown,
  stream: CallStream,
): Promise<void> {
  const refused = await remove(wanted(request, 'removeVolume').volume);
  if (refused) return refuse(stream, refused.code, refused.message);
  await accept(stream);
  await stream.end();
}

/** Throws CallRefused with the other host's reason. */
export async function remoteRemoveVolume(stream: CallStream, peer: Peer, volume: string): Promise<void> {
  await begin(stream, 'removeVolume', { volume }, peer);
  await stream.end();
}
