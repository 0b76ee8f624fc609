/** Moves volumes from this host to another host, with the tasks that need them. */
import { setTimeout as sleep } from 'node:timers/promises';
import { bestHostFor, type Move, planMove } from '../../protocol/commands/move.ts';
import type { HostId } from '../../protocol/identity.ts';
import type { Command } from '../../protocol/input.ts';
import { hostName } from '../../protocol/membership/view.ts';
import { dataElsewhere } from '../../protocol/placement/candidates.ts';
import { findHost, isFailure } from '../../protocol/services/find.ts';
import type { State } from '../../protocol/state.ts';
import { CallRefused } from '../calls/opening.ts';
import { type Caller, peerOf, reach } from '../calls/reach.ts';
import { expectDone, OUTPUT_ALONE } from '../engine/copy.ts';
import type { Engine, ExecOutput, ExecSession, VolumeFreeze } from '../engine/engine.ts';
import { markSpare } from '../engine/replace-folder.ts';
import type { Loop } from '../loop/loop.ts';
import { firstLineOf } from '../system/error-text.ts';
import { remoteVolumeData } from './call-data.ts';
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

/** The host that took the command, and the name that its client gave. */
export interface Asker {
  by: HostId;
  caller: string | null;
}

/** The moves under way, by the signal that aborts when one is given up or ends. */
const underWay = new Map<AbortSignal, readonly string[]>();

/** A move that was given up holds its volumes until their tasks have stopped. */
const isStillHeld = (volume: string): boolean =>
  [...underWay].some(([over, volumes]) => over.aborted && volumes.includes(volume));

const PROGRESS_MS = 500;
const LOOK_MS = 50;
const MOST_LOOKS = 1_200;
const HELD_LOOKS = 300;

/**
 * Moves a volume. The output reports the bytes copied so far, one number a line. The tasks stop first, so the copy has
 * what they write while they stop. If the move fails, the tasks start again on this host.
 */
export async function moveVolume(
  mover: Mover,
  { volume, to }: MoveRequest,
  asker: Asker,
): Promise<ExecSession> {
  const { engine, loop } = mover;
  for (let looks = 0; looks < HELD_LOOKS && isStillHeld(volume); looks += 1) await sleep(LOOK_MS);
  const { host, name, plan } = loop.read((state) => {
    const found = to === undefined ? bestHostFor(state, volume) : findHost(state, to);
    if (isFailure(found)) throw new CallRefused(found.code, found.message);
    return { host: found, name: hostName(state, found), plan: planMove(state, volume, found) };
  });
  if (isFailure(plan)) throw new CallRefused(plan.code, plan.message);
  for (const each of plan.filled) {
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
    if (over.signal.aborted) session.close();
    return session;
  }

  const move = { host, name, asker, ...plan };
  async function* output(): AsyncIterable<ExecOutput> {
    for await (const copied of carryAll(mover, move, open, over))
      yield { stream: 'stdout', bytes: Buffer.from(`${copied}\n`) };
  }
  return { ...OUTPUT_ALONE, output: output(), close: () => over.abort(new Error('the caller is gone')) };
}

/**
 * Yields the number of bytes copied so far. The target agrees to all volumes before a task stops, and installs none
 * before all have arrived.
 */
async function* carryAll(
  { engine, loop }: Mover,
  { host, name, asker, volumes, filled }: Move & { host: HostId; name: string; asker: Asker },
  open: (volume: string) => Promise<ExecSession>,
  over: AbortController,
): AsyncIterable<number> {
  const freezes: VolumeFreeze[] = [];
  const release = async (): Promise<void> => void (await Promise.all(freezes.map((one) => one.release())));
  const targets: ExecSession[] = [];
  let copied = 0;
  let toldAt = Date.now();
  underWay.set(over.signal, volumes);
  try {
    for (const each of filled) targets.push(await open(each));
    const installed = Promise.all(targets.map((target) => expectDone(target, name)));
    installed.catch((error) => over.abort(error));
    for (const each of filled) freezes.push(await engine.freezeVolume(each, 'stop'));
    for (const [at, each] of filled.entries()) {
      for await (const bytes of packVolume(
        engine,
        each,
        { check: freezes[at]!.check, release },
        over.signal,
      )) {
        await targets[at]!.write(bytes);
        copied += bytes.length;
        if (Date.now() - toldAt < PROGRESS_MS) continue;
        toldAt = Date.now();
        yield copied;
      }
    }
    over.signal.throwIfAborted();
    for (const target of targets) target.endInput();
    await installed;
    for (const freeze of freezes) await freeze.commit();
    await decide(loop, { command: 'moveVolumes', moved: volumes, host, ...asker });
    // Errors are ignored: without the spare mark, only a move back to this host would be refused.
    for (const each of filled)
      await engine
        .volumeFolder(each)
        .then(markSpare)
        .catch(() => undefined);
    // A start that was asked for before the decision must still meet the freeze, or it would run on the former copy.
    for (let looks = 0; looks < MOST_LOOKS && loop.read(isStartingInVain); looks += 1) await sleep(LOOK_MS);
  } catch (error) {
    throw over.signal.reason ?? error;
  } finally {
    over.abort();
    await release().finally(() => underWay.delete(over.signal));
  }
  yield copied;
}

const isStartingInVain = (state: State): boolean =>
  [...state.local.work.values()].some(
    ({ phase, slot }) => phase === 'starting' && dataElsewhere(state, state.self, slot) !== null,
  );

const decide = (loop: Pick<Loop, 'command'>, command: Command): Promise<void> =>
  new Promise((resolve, reject) => {
    loop.command(command, (result) => (result.ok ? resolve() : reject(new Error(result.failure.message))));
  });

/** Records in the mesh that this host has a whole copy. Rejects while the agent is still starting. */
export async function noteArrival(
  { command }: { command: Loop['command'] | null },
  volume: string,
): Promise<void> {
  if (!command) throw new Error('the agent is still starting');
  await decide({ command }, { command: 'volumeArrived', volume });
}
