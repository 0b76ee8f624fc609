/**
 * The call `takeVolumes`: the target's side of a move. The target reserves the volumes before anything is
 * copied, and puts their mirrors in their place when the source says so.
 */

import { dirname } from 'node:path';
import type { HostId } from '../../../protocol/base/identity.ts';
import { encode } from '../../../protocol/base/wire/codec.ts';
import { flag, list, object, optional, text } from '../../../protocol/base/wire/shape.ts';
import { syncFolder } from '../../base/state-file.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { acceptCall, beginCall, receiveMessage, refuseCall } from '../../between/calls/opening.ts';
import { calledHostOf, openCallTo } from '../../between/calls/reach.ts';
import { parentFoldersShape, readParentFolders } from '../../drivers/engine/parents.ts';
import { stagingFolder } from '../../drivers/engine/replace-folder.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import { moveMirrorTo } from '../mirror/copies.ts';
import { beginVolumeArrival, swapInStaged } from '../tar/write.ts';
import type { VolumeArrival } from '../volumes/arrivals.ts';
import { volumeNameShape } from '../volumes/call-volumes.ts';
import { recordVolumeArrival } from '../volumes/decide.ts';
import type { MoveContext } from './way.ts';

const wanted = object({
  volumes: list(volumeNameShape, 1_000),
  parents: optional(list(parentFoldersShape, 1_000)),
});
const order = object({ install: flag });
const outcome = object({ failed: optional(text(2_000)) });

export async function serveMoveTarget(
  member: MoveContext,
  request: unknown,
  stream: CallStream,
): Promise<void> {
  const { volumes, parents } = wanted(request, 'request');
  const arrivals = new Map<string, VolumeArrival>();
  const endAll = () => Promise.all([...arrivals.values()].map((arrival) => arrival.end(false)));
  try {
    for (const [at, volume] of volumes.entries())
      arrivals.set(
        volume,
        await beginVolumeArrival(member.engine, volume, false, member.loop, { parents: parents?.[at] }),
      );
  } catch (error) {
    await endAll();
    return refuseCall(stream, 'NOT_RUNNING', firstLineOf(error));
  }
  const endPartial = member.partialMoves.begin(volumes, member.identity.host);
  let failed: string | undefined;
  try {
    await acceptCall(stream);
    if (order(await receiveMessage(stream), 'order').install)
      failed = await install(member, arrivals).then(() => undefined, firstLineOf);
  } finally {
    endPartial(arrivals.size === 0);
    await endAll();
  }
  await stream.write(encode({ failed }));
  await stream.end();
}

/** Removes each volume from `arrivals` once its files are in place. */
async function install(member: MoveContext, arrivals: Map<string, VolumeArrival>): Promise<void> {
  for (const [volume, arrival] of arrivals) {
    await moveMirrorTo(member, volume, 'move', stagingFolder(arrival.real));
    await swapInStaged(member.engine, volume, arrival, { isRestore: false, loop: member.loop });
    arrivals.delete(volume);
    // The tasks are down, so they do not wait while the files of a former copy are deleted.
    void arrival.end(true);
    // The source gives its copy up after the answer, so the rename must outlast a loss of power.
    await syncFolder(dirname(arrival.real));
    await recordVolumeArrival(member.loop, volume);
  }
}

export interface MoveTarget {
  /** Resolves when the target has the volumes in place and on its disk. */
  install(): Promise<void>;
  /** Tells the target to end its reservation without installing anything. Never throws. */
  release(): Promise<void>;
  /** rejects with a one-line error when the target is lost or cannot install the volumes */
  answered: Promise<void>;
}

/** The target holds the volumes until `over` aborts. Throws CallRefused. */
export async function reserveMoveTarget(
  member: MoveContext,
  host: HostId,
  volumes: readonly string[],
  over: AbortSignal,
): Promise<MoveTarget> {
  const peer = calledHostOf(member, host);
  const parents = await Promise.all(
    volumes.map(async (one) => (await readParentFolders(member.engine, one)) ?? []),
  );
  const stream = await openCallTo(member, host, over);
  await beginCall(stream, 'takeVolumes', { volumes, parents }, peer);
  const answered = receiveMessage(stream).then(
    (answer) => {
      const { failed } = outcome(answer, 'answer');
      if (failed !== undefined) throw new Error(`${peer.name}: ${failed}`);
    },
    () => Promise.reject(new Error(`the connection to ${peer.name} broke`)),
  );
  const ask = (install: boolean): Promise<void> => stream.write(encode({ install })).then(() => answered);
  return { answered, install: () => ask(true), release: () => ask(false).catch(() => undefined) };
}
