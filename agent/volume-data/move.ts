/** Moves volumes from this host to another host, with the tasks that need them. */
import { bestHostFor, planMove } from '../../protocol/commands/move.ts';
import type { Command } from '../../protocol/input.ts';
import { hostName } from '../../protocol/membership/view.ts';
import { findHost, isFailure } from '../../protocol/services/find.ts';
import { type Caller, peerOf, reach } from '../api/reach.ts';
import { CallRefused } from '../calls/opening.ts';
import { remoteVolumeData } from '../calls/volume-data.ts';
import { expectDone, OUTPUT_ALONE } from '../engine/copy.ts';
import type { Engine, ExecOutput, ExecSession, VolumeFreeze } from '../engine/engine.ts';
import { markSpare } from '../engine/replace-folder.ts';
import { firstLineOf } from '../error-text.ts';
import type { Loop } from '../loop.ts';
import { expectVolume, packVolume } from './pack.ts';

export interface Mover extends Caller {
  engine: Engine;
  loop: Pick<Loop, 'read' | 'command'>;
}

export interface MoveRequest {
  volume: string;
  /** name or id of the new host; default: the host that suits the volume's tasks best */
  to?: string | undefined;
}

const PROGRESS_MS = 500;

/**
 * Moves a volume. The output reports the bytes copied so far, one number a line. The tasks are paused until the
 * other host has all files on its disk. If the move fails before that, the tasks resume on this host.
 */
export async function moveVolume(mover: Mover, { volume, to }: MoveRequest): Promise<ExecSession> {
  const { engine, loop } = mover;
  const { host, name, plan } = loop.read((state) => {
    const found = to === undefined ? bestHostFor(state, volume) : findHost(state, to);
    if (isFailure(found)) throw new CallRefused(found.code, found.message);
    return { host: found, name: hostName(state, found), plan: planMove(state, volume, found) };
  });
  if (isFailure(plan)) throw new CallRefused(plan.code, plan.message);
  const { volumes, filled } = plan;
  for (const each of filled) {
    await expectVolume(engine, each);
    await engine.volumeFolder(each);
  }
  const over = new AbortController();

  async function open(wanted: string): Promise<ExecSession> {
    const request = { volume: wanted, action: 'write', mayReplace: false, commands: undefined } as const;
    const stream = await reach(mover, host, over.signal);
    const session = await remoteVolumeData(stream, request, peerOf(mover, host)).catch((error) => {
      throw new Error(`${name}: ${firstLineOf(error)}`);
    });
    over.signal.addEventListener('abort', () => session.close(), { once: true });
    return session;
  }

  async function* output(): AsyncIterable<ExecOutput> {
    const freezes: VolumeFreeze[] = [];
    let copied = 0;
    let toldAt = Date.now();
    try {
      for (const each of filled) freezes.push(await engine.freezeVolume(each, 'stop'));
      for (const [at, each] of filled.entries()) {
        const target = await open(each);
        for await (const bytes of packVolume(engine, each, freezes[at]!, over.signal)) {
          await target.write(bytes);
          copied += bytes.length;
          if (Date.now() - toldAt < PROGRESS_MS) continue;
          toldAt = Date.now();
          yield { stream: 'stdout', bytes: Buffer.from(`${copied}\n`) };
        }
        target.endInput();
        await expectDone(target, name);
      }
      if (over.signal.aborted) throw new Error('the caller is gone');
      for (const freeze of freezes) await freeze.commit();
      await decide(loop, { command: 'moveVolumes', moved: volumes, host });
      // Mark the old copy as spare. Errors are ignored: without the mark, only a move back to this host would be
      // refused.
      for (const each of filled) await engine.volumeFolder(each).then(markSpare, () => undefined);
    } finally {
      over.abort();
      await Promise.all(freezes.map((freeze) => freeze.release()));
    }
    yield { stream: 'stdout', bytes: Buffer.from(`${copied}\n`) };
  }
  return { ...OUTPUT_ALONE, output: output(), close: () => over.abort() };
}

const decide = (loop: Pick<Loop, 'command'>, command: Command): Promise<void> =>
  new Promise((resolve, reject) => {
    loop.command(command, (result) => (result.ok ? resolve() : reject(new Error(result.failure.message))));
  });
