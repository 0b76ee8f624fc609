/** The calls `volumes` and `removeVolume`: look up or delete volumes on another host. */
import type { VolumePause } from '../../../protocol/base/contract/volume-info.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import {
  flag,
  integer,
  list,
  nullable,
  object,
  optional,
  ShapeError,
  text,
  type Validator,
} from '../../../protocol/base/wire/shape.ts';
import { isVolumeName } from '../../../protocol/rows/records/volume.ts';
import { ApiError } from '../../base/api-error.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { retry } from '../../base/waiting.ts';
import type { AskContext, HostAnswer } from '../../between/calls/ask-hosts.ts';
import { commandCall } from '../../between/calls/order.ts';
import { queryCall } from '../../between/calls/question.ts';
import { type Engine, type StoredVolume, VolumeInUse } from '../../drivers/engine/engine.ts';
import { type Core, submitCommand } from '../../loop/core.ts';
import { lastPauseOf, recordLastPause } from './last-pause.ts';

/** Most volumes in one request: a message has a size limit. */
export const MAX_VOLUMES_PER_CALL = 10_000;
export const volumeNameShape: Validator<string> = (value, path) => {
  const read = text()(value, path);
  // Names become parts of paths.
  if (isVolumeName(read)) return read;
  throw new ShapeError(`${path}: expected the name of a volume`);
};
const stored = object({
  name: volumeNameShape,
  bytes: nullable(integer()),
  isEmpty: optional(flag),
  device: optional(text(4096)),
  pause: optional(object({ ms: integer(), limitMs: integer(), advice: optional(text(5_000)) })),
});
/** Longer than Docker's default stop timeout. A service may set a longer stop timeout. */
const ENDING_MS = 15_000;
const RETRY_MS = 200;
const request = object({
  names: list(volumeNameShape, MAX_VOLUMES_PER_CALL),
  isMeasured: flag,
  keys: optional(list(text(), MAX_VOLUMES_PER_CALL)),
});

export type ReportedVolume = StoredVolume & { pause?: VolumePause };

export const lookUpVolumesCall = queryCall({
  call: 'volumes',
  wanted: request,
  key: 'volumes',
  answer: list<ReportedVolume>(stored, MAX_VOLUMES_PER_CALL),
  here: async ({ engine }: { engine: Engine }, { names, isMeasured, keys }) =>
    (await engine.volumes(names, isMeasured, keys)).map((volume) => {
      const pause = lastPauseOf(engine, volume.name);
      return pause ? { ...volume, pause } : volume;
    }),
});

export type VolumeContext = AskContext & { engine: Engine };

/** Asks hosts which of these volumes they have. `keys` adds those with such a key in a Compose project. */
export const askVolumes = (
  member: VolumeContext,
  hosts: HostId[],
  ms: number,
  names: readonly string[],
  { isMeasured = false, keys = [] }: { isMeasured?: boolean; keys?: string[] } = {},
): Promise<HostAnswer<ReportedVolume[]>[]> =>
  lookUpVolumesCall.ask(member, hosts, ms, { names: [...names], isMeasured, keys });

/** Deletes a volume of this host, then records the deletion. Throws ApiError. */
export async function removeVolumeHere(member: Core & { engine: Engine }, volume: string): Promise<void> {
  // Tasks that have moved to another host may still be ending here, so a volume in use is tried again for a
  // while.
  const pace = {
    everyMs: RETRY_MS,
    forMs: ENDING_MS,
    when: (error: unknown) => error instanceof VolumeInUse,
  };
  await retry(() => member.engine.removeVolume(volume), pace).catch((error) => {
    throw new ApiError('BUSY', firstLineOf(error));
  });
  recordLastPause(member.engine, volume, undefined);
  await submitCommand(member, { command: 'volumeGone', volume });
}

export const oneVolumeShape = object({ volume: volumeNameShape });

export const removeVolumeCall = commandCall(
  'removeVolume',
  oneVolumeShape,
  (member: Core & VolumeContext, { volume }) => removeVolumeHere(member, volume),
);
