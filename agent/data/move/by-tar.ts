/** Moves volumes as one tar each, where a host cannot copy blocks. The tasks are down for the whole copy. */

import { setTimeout as sleep } from 'node:timers/promises';
import { firstLineOf } from '../../base/system/error-text.ts';
import { calledHostOf, openCallTo } from '../../between/calls/reach.ts';
import { awaitSessionSuccess } from '../../drivers/engine/copy.ts';
import type { ExecSession } from '../../drivers/engine/engine.ts';
import { readParentFolders } from '../../drivers/engine/parents.ts';
import { remoteVolumeData } from '../tar/call-data.ts';
import { packVolume } from '../tar/pack.ts';
import { type ActiveMove, type MoveTransfer, moveProgressReporter } from './way.ts';

/** The target agrees to all volumes before a task stops, and installs none before all have arrived. */
export async function openTarTransfer(moving: ActiveMove): Promise<MoveTransfer> {
  const { member, name, volumes, bytesPerSecond, over } = moving;
  const targets: ExecSession[] = [];
  for (const volume of volumes) targets.push(await open(moving, volume));
  const installed = Promise.all(targets.map((target) => awaitSessionSuccess(target, name)));
  installed.catch((error) => over.abort(error));
  const progress = moveProgressReporter(moving);
  let bytes = 0;
  return {
    whileRunning: async () => undefined,
    async whileStopped(freezes) {
      const release = async (): Promise<void> =>
        void (await Promise.all(freezes.map((one) => one.release())));
      const start = performance.now();
      for (const [at, volume] of volumes.entries()) {
        const freeze = { check: freezes[at]!.check, release };
        for await (const piece of packVolume(member.engine, volume, freeze, over.signal)) {
          await targets[at]!.write(piece);
          bytes += piece.length;
          progress({ stage: 'stopped', bytes });
          const earlyMs = bytesPerSecond ? start + (bytes * 1_000) / bytesPerSecond - performance.now() : 0;
          if (earlyMs > 0) await sleep(earlyMs, undefined, { signal: over.signal });
        }
      }
      over.signal.throwIfAborted();
      for (const target of targets) target.endInput();
      await installed;
    },
    sent: () => bytes,
    close: async () => undefined,
  };
}

async function open({ member, host, name, over }: ActiveMove, volume: string): Promise<ExecSession> {
  const parents = await readParentFolders(member.engine, volume);
  const request = { volume, action: 'write', mayReplace: false, commands: undefined, parents } as const;
  const stream = await openCallTo(member, host, over.signal);
  const session = await remoteVolumeData(stream, request, calledHostOf(member, host)).catch((error) => {
    throw new Error(`${name}: ${firstLineOf(error)}`);
  });
  over.signal.addEventListener('abort', () => session.close(), { once: true });
  if (over.signal.aborted) session.close();
  return session;
}
