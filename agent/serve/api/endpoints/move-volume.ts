/** The endpoints that move a volume: an operation, and an upgraded connection whose end gives the move up. */

import { z } from 'zod';
import { setOf } from '../../../../protocol/auction/standby/sets.ts';
import type { VolumeInfo } from '../../../../protocol/base/contract/api.ts';
import type { Copied, Restarting } from '../../../../protocol/base/contract/moves.ts';
import {
  copiedText,
  isNoSpace,
  keptText,
  leftBehind,
  MIN_BYTES_PER_SECOND,
} from '../../../../protocol/base/words/moves.ts';
import { hostName } from '../../../../protocol/membership/verdict/view.ts';
import { isVolumeName } from '../../../../protocol/rows/records/volume.ts';
import { listVolumes, volumeInfo } from '../../../../protocol/views/queries/volumes.ts';
import { ApiError, Unsure } from '../../../base/api-error.ts';
import { firstLineOf } from '../../../base/system/error-text.ts';
import { until } from '../../../base/waiting.ts';
import { CallRefused } from '../../../between/calls/opening.ts';
import { failureOf, type Report } from '../../../between/operations/operation.ts';
import type { Planned } from '../../../between/operations/registry.ts';
import { AS_COUNTS, asExecSession, remoteMove } from '../../../data/move/call-move.ts';
import { type MoveRequest, type MoveSession, moveVolume } from '../../../data/move/move.ts';
import type { Mover } from '../../../data/move/way.ts';
import type { Keeping } from '../../../data/standby/open.ts';
import { tasksToFollow } from '../../../data/volumes/users.ts';
import type { ExecSession } from '../../../drivers/engine/engine.ts';
import { readBody } from '../../../features/inputs/body.ts';
import type { Answer } from '../../../loop/core.ts';
import { memberOf, type Request, read } from '../../requests/handler.ts';
import { beginThere } from '../session.ts';
import { hostOf } from './volume-data.ts';
import { asFound } from './volumes.ts';

export type MoveParts = Mover & Keeping;

const LOOK_MS = 50;
/** Timeout for the record of a finished move to arrive from the volume's former host. */
const NEWS_MS = 30_000;
const LAST_WORD_MS = 1_000;

export const bandwidthLimit = z.int().min(MIN_BYTES_PER_SECOND).optional();
const targetBody = z.strictObject({ to: z.string().min(1).optional(), bytesPerSecond: bandwidthLimit });
const moveBody = targetBody.extend({
  volume: z.string().refine(isVolumeName, 'this is not a valid volume name'),
});

export const lostMove = (why: string): string =>
  `the data stays on its current host, unless all files had already been copied: ${why}`;

export const beginVolumeMove = async (request: Request<MoveParts>): Promise<ExecSession> =>
  asExecSession(await beginMove(request, readBody(moveBody, request.body)), AS_COUNTS);

export function planVolumeMove(
  request: Request<MoveParts>,
): Planned<Answer<VolumeInfo & Restarting>, Copied> {
  const volume = request.params['volume'] ?? '';
  const { to, bytesPerSecond } = readBody(targetBody, request.body ?? {});
  read(request, (state) => hostOf(state, volume, 'read'));
  return {
    title: `move ${volume}${to === undefined ? '' : ` to ${to}`}`,
    isCancellable: true,
    async run(report, cancelled) {
      const restarting = read(request, (state) =>
        tasksToFollow(state, [volume, ...setOf(state, volume).volumes]),
      );
      const moved = await carryVolume(request, { volume, to, bytesPerSecond }, report, cancelled);
      const [data = moved] = await asFound(request, [moved]);
      return { data: { ...data, restarting } };
    },
  };
}

/** The host that has the data runs the move, since only that host can tell that no task writes to the volume any more. */
async function beginMove(request: Request<MoveParts>, options: MoveRequest): Promise<MoveSession> {
  const member = memberOf(request);
  const { hostId, name } = read(request, (state) => {
    const found = hostOf(state, options.volume, 'read');
    return { hostId: found, name: hostName(state, found) };
  });
  const place = { hostId, host: name, subject: options.volume, where: 'which has the volume' };
  const asker = { by: member.identity.host, caller: request.caller.name };
  if (hostId !== asker.by)
    return beginThere(member, place, (stream, peer) =>
      remoteMove(stream, peer, { ...options, caller: asker.caller }),
    );
  return moveVolume(member, options, asker).catch((error) => {
    throw new ApiError(error instanceof CallRefused ? error.code : 'NOT_RUNNING', firstLineOf(error));
  });
}

/** Moves a volume, and returns it once this host knows its new place. Throws ApiError. */
export async function carryVolume(
  request: Request<MoveParts>,
  options: MoveRequest,
  report: Report<Copied>,
  cancelled: AbortSignal,
): Promise<VolumeInfo> {
  const { volume } = options;
  const look = (): VolumeInfo => read(request, (state) => volumeInfo(state, volume));
  const before = look();
  const left = leftByMove(read(request, listVolumes), volume);
  const isMoved = (forMs: number) =>
    until(() => look().hostId !== before.hostId, { everyMs: LOOK_MS, forMs });
  await untilCopied(await beginMove(request, options), volume, report, cancelled).catch(async (error) => {
    // The volume's host may have died just after it wrote the new home.
    if (cancelled.aborted || !(error instanceof Unsure) || !(await isMoved(LAST_WORD_MS))) throw error;
  });
  for (const message of left) report({ message });
  if (await isMoved(NEWS_MS)) return look();
  throw new ApiError(
    'TIMED_OUT',
    `${before.host} has moved ${volume}, but this host does not know its new location yet: check \`shoal volume ls\``,
  );
}

async function untilCopied(
  session: MoveSession,
  volume: string,
  report: Report<Copied>,
  cancelled: AbortSignal,
): Promise<void> {
  const giveUp = (): void => session.close();
  let copied: Copied['copied'] | undefined;
  cancelled.addEventListener('abort', giveUp);
  try {
    cancelled.throwIfAborted();
    for await (const news of session.news) {
      if ('copied' in news) {
        copied = { volume, ...news.copied };
        report({ progress: [copiedText(copied)], copied });
      } else report(news);
    }
  } catch (error) {
    giveUp();
    const why = firstLineOf(error);
    const kept = isNoSpace(why) ? null : keptText(copied);
    const more = kept === null ? '' : `; ${kept}`;
    if (!cancelled.aborted && !(error instanceof Unsure))
      throw new ApiError('UNREACHABLE', `the data stays on its current host: ${why}${more}`);
    const { code, message } = failureOf(cancelled.reason ?? error);
    throw new Unsure(
      code,
      `${volume} stays on its current host, unless all files had already been copied: ${message}${more}`,
    );
  } finally {
    cancelled.removeEventListener('abort', giveUp);
    report({ progress: [] });
  }
}

/** Says what the services of a volume leave behind when it moves. `all`: the volumes before the move. */
export function leftByMove(all: readonly VolumeInfo[], volume: string): string[] {
  const moved = all.find(({ name }) => name === volume);
  const isBeside = ({ hostId, usedBy }: VolumeInfo): boolean =>
    hostId === moved?.hostId && usedBy.some((service) => moved.usedBy.includes(service));
  return leftBehind(all.filter(isBeside));
}
