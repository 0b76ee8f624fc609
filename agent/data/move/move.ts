/** Moves volumes from this host to another host, with the tasks that need them. */
import { PassThrough } from 'node:stream';
import { pullOpOf } from '../../../protocol/auction/images/pull.ts';
import { tasksMovingWith } from '../../../protocol/auction/placement/volume-users.ts';
import { tryOr } from '../../../protocol/base/failures/try-or.ts';
import { isBindPath } from '../../../protocol/base/formats/folder.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import type { State } from '../../../protocol/base/state.ts';
import { formatBytes } from '../../../protocol/base/text/bytes.ts';
import {
  bestMoveTarget,
  checkVolumeMove,
  isStartingOnMovedData,
  type VolumeMove,
} from '../../../protocol/control/commands/volumes/move.ts';
import { hostName } from '../../../protocol/membership/verdict/view.ts';
import { findHost, isFailure } from '../../../protocol/model/services/find.ts';
import { until, withTimeout } from '../../base/waiting.ts';
import { CallRefused } from '../../between/calls/opening.ts';
import type { VolumeFreeze } from '../../drivers/engine/engine.ts';
import { prepareImageOn } from '../../features/images/prepare.ts';
import { MirrorUnsupported } from '../mirror/open.ts';
import { runCoreCommand } from '../volumes/decide.ts';
import { prepareReplaceableMark } from '../volumes/spare.ts';
import { openBlockTransfer } from './by-blocks.ts';
import { openTarTransfer } from './by-tar.ts';
import { prepareMoveSource, readOnlyMountNotes } from './source.ts';
import type { ActiveMove, MoveContext, MoveEvent, MoveTransfer } from './way.ts';

export interface MoveRequest {
  volume: string;
  /**
   * name or id of the new host; default: the target of an interrupted move, or else the host that suits the
   * volume's tasks best
   */
  to?: string | undefined;
  bytesPerSecond?: number | undefined;
}

/** The host that took the command, and the name that its client gave. */
export interface MoveRequester {
  by: HostId;
  caller: string | null;
}

/** A move runs while `news` is read. `news` ends when the move is done, or throws a one-line error. */
export interface MoveSession {
  news: AsyncIterable<MoveEvent>;
  /** gives the move up */
  close(): void;
}

const movesOf = ({ locks }: MoveContext, volume: string): AbortSignal[] =>
  [...locks.moved].flatMap(([over, volumes]) => (volumes.includes(volume) ? over : []));

const LOOK_MS = 50;
const STARTING_MS = 60_000;
const HELD_MS = 15_000;

/**
 * Moves a volume. The tasks stop before the last sync, so the copy has what they write while they stop. If
 * the move fails, they go on or start again on this host.
 */
export async function moveVolume(
  member: MoveContext,
  request: MoveRequest,
  asker: MoveRequester,
): Promise<MoveSession> {
  const { loop } = member;
  const { volume, bytesPerSecond } = request;
  // A move that was given up holds its volumes until their tasks have stopped.
  await until(() => !movesOf(member, volume).some(({ aborted }) => aborted), {
    everyMs: LOOK_MS,
    forMs: HELD_MS,
  });
  const host = loop.read((state) => targetOf(member, state, request));
  const plan = planOf(member, volume, host);
  for (const each of plan.filled) await prepareMoveSource(member, each);
  const over = new AbortController();
  const told = new PassThrough({ objectMode: true });
  const moving: ActiveMove = {
    member,
    host,
    bytesPerSecond,
    over,
    volumes: plan.filled,
    name: loop.read((state) => hostName(state, host)),
    services: [...servicesOf(member, volume).keys()].join(', '),
    tell: (news) => void (told.writable && told.write(news)),
  };
  async function* news(): AsyncIterable<MoveEvent> {
    const moved = carry(moving, volume, plan, asker).finally(() => told.end());
    moved.catch(() => undefined);
    yield* told;
    await moved;
  }
  return { news: news(), close: () => over.abort(new Error('the caller is gone')) };
}

function targetOf({ partialMoves }: MoveContext, state: State, { volume, to }: MoveRequest): HostId {
  const begun = partialMoves
    .list()
    .findLast((move) => move.volume === volume && !isFailure(checkVolumeMove(state, volume, move.host)));
  const found = to === undefined ? (begun?.host ?? bestMoveTarget(state, volume)) : findHost(state, to);
  if (isFailure(found)) throw new CallRefused(found.code, found.message);
  return found;
}

function planOf({ loop }: MoveContext, volume: string, host: HostId): VolumeMove {
  const plan = loop.read((state) => checkVolumeMove(state, volume, host));
  if (isFailure(plan)) throw new CallRefused(plan.code, plan.message);
  return plan;
}

/** The specifications of the services whose tasks move, by name. */
const servicesOf = ({ loop }: MoveContext, volume: string) =>
  new Map(
    loop.read((state) => tasksMovingWith(state, volume)).map(({ service }) => [service.name, service.spec]),
  );

async function carry(
  moving: ActiveMove,
  volume: string,
  plan: VolumeMove,
  asker: MoveRequester,
): Promise<void> {
  const { member, host, over } = moving;
  const busy = plan.volumes.find((each) => movesOf(member, each).length > 0);
  if (busy !== undefined) throw new Error(`${busy} is already being moved: wait for that move, or cancel it`);
  member.locks.moved.set(over.signal, plan.volumes);
  let way: MoveTransfer | undefined;
  let fault: unknown;
  try {
    for (const note of readOnlyMountNotes(moving, [...servicesOf(member, volume).values()]))
      moving.tell({ note });
    await bringImages(moving, volume);
    way = await openWay(moving);
    await way.whileRunning();
    // The copy may have taken hours, in which deploys went on and unused images were deleted.
    await bringImages(moving, volume);
    if (JSON.stringify(planOf(member, volume, host)) !== JSON.stringify(plan))
      throw new Error(`the tasks that use ${volume} were given different volumes in the meantime: try again`);
    await handOver(moving, way, plan, asker);
  } catch (error) {
    fault = over.signal.reason ?? error;
    throw fault;
  } finally {
    await way?.close(fault);
    over.abort();
    member.locks.moved.delete(over.signal);
  }
}

/** Has the target fetch the images now. Otherwise it would pull them while the tasks are down. */
async function bringImages({ member, host, name, over, tell }: ActiveMove, volume: string): Promise<void> {
  const pulls = [...servicesOf(member, volume).values()].map(pullOpOf);
  const brought = Promise.all(
    [...new Map(pulls.map((pull) => [JSON.stringify(pull), pull])).values()].map((pull) =>
      prepareImageOn(member, host, pull, (news) => {
        const [text] = 'progress' in news ? news.progress : [];
        if (text) tell({ progress: [`${name} is fetching the image: ${text}`] });
      }),
    ),
  );
  await withTimeout(brought, over.signal);
  over.signal.throwIfAborted();
}

async function openWay(moving: ActiveMove): Promise<MoveTransfer> {
  if (moving.volumes.length === 0) return openTarTransfer(moving);
  return openBlockTransfer(moving).catch((error) => {
    if (!(error instanceof MirrorUnsupported)) throw error;
    moving.tell({
      note: `the tasks are down for the whole copy, and free disk space is not checked: ${error.message}`,
    });
    return openTarTransfer(moving);
  });
}

/** Stops the tasks, copies the rest and gives the target the data (rule D14). */
async function handOver(
  moving: ActiveMove,
  way: MoveTransfer,
  { volumes, filled }: VolumeMove,
  asker: MoveRequester,
): Promise<void> {
  const { member, host, services, over, tell } = moving;
  const { engine, loop } = member;
  const freezes: VolumeFreeze[] = [];
  try {
    over.signal.throwIfAborted();
    if (services && filled.length > 0) tell({ message: `stopping ${services}` });
    for (const each of filled) freezes.push(await engine.freezeVolume(each, 'stop', true));
    const [stoppedAt, before] = [performance.now(), way.sent()];
    // Errors are ignored: without the spare mark, only a move back to this host would be refused.
    const named = filled.filter((name) => !isBindPath(name));
    const marks = await Promise.allSettled(
      named.map((name) => engine.volumeFolder(name).then(prepareReplaceableMark)),
    );
    await way.whileStopped(freezes);
    for (const freeze of freezes) await freeze.commit();
    await runCoreCommand(loop, { command: 'moveVolumes', moved: volumes, filled, host, ...asker });
    const seconds = ((performance.now() - stoppedAt) / 1_000).toFixed(1);
    const last =
      services &&
      `; the last ${formatBytes(way.sent() - before)} took ${seconds} s after the tasks had stopped`;
    tell({ copied: { stage: 'stopped', bytes: way.sent() } });
    tell({ message: `sent ${formatBytes(way.sent())}${last}` });
    const from = loop.read((state) => hostName(state, state.self));
    for (const folder of filled.filter(isBindPath))
      tell({ note: `the old folder ${folder} stays on ${from}, where changes no longer reach the tasks` });
    for (const mark of marks) if (mark.status === 'fulfilled') tryOr(undefined, mark.value);
    // Keep the freeze until the starts that began before the handover have ended. Otherwise a container would
    // run on the former copy.
    await until(() => !loop.read(isStartingOnMovedData), { everyMs: LOOK_MS, forMs: STARTING_MS });
  } finally {
    await Promise.all(freezes.map((freeze) => freeze.release()));
  }
}
