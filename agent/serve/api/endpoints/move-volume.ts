/** The endpoints that move a volume: an operation, and an upgraded connection whose end gives the move up. */

import { z } from 'zod';
import { volumeSetOf } from '../../../../protocol/auction/standby/sets.ts';
import type { VolumeInfo } from '../../../../protocol/base/contract/api.ts';
import type { MoveProgressLine, WithRestartingTasks } from '../../../../protocol/base/contract/moves.ts';
import {
  describeMoveProgress,
  isNoSpaceError,
  MIN_MOVE_BANDWIDTH,
  partialMoveMessage,
} from '../../../../protocol/base/words/moves.ts';
import { hostName } from '../../../../protocol/membership/verdict/view.ts';
import { isVolumeName } from '../../../../protocol/rows/records/volume.ts';
import { volumeInfo } from '../../../../protocol/views/queries/volumes.ts';
import { ApiError, OutcomeUnknown } from '../../../base/api-error.ts';
import { firstLineOf } from '../../../base/system/error-text.ts';
import { until } from '../../../base/waiting.ts';
import { CallRefused } from '../../../between/calls/opening.ts';
import { errorToFailure, type OnProgress } from '../../../between/operations/operation.ts';
import type { PlannedOperation } from '../../../between/operations/registry.ts';
import { asExecSession, formatAsByteCount, remoteVolumeMove } from '../../../data/move/call-move.ts';
import { type MoveRequest, type MoveSession, moveVolume } from '../../../data/move/move.ts';
import type { MoveContext } from '../../../data/move/way.ts';
import type { StandbyContext } from '../../../data/standby/open.ts';
import { tasksFollowingVolumes } from '../../../data/volumes/users.ts';
import type { ExecSession } from '../../../drivers/engine/engine.ts';
import { validateBody } from '../../../features/inputs/body.ts';
import type { ApiAnswer } from '../../../loop/core.ts';
import { type ApiRequest, memberOf, readState } from '../../requests/handler.ts';
import { beginRemoteSession } from '../session.ts';
import { volumeHost } from './volume-data.ts';
import { withLiveVolumeDetails } from './volumes.ts';

export type MoveParts = MoveContext & StandbyContext;

const LOOK_MS = 50;
/** Timeout for the record of a finished move to arrive from the volume's former host. */
const NEWS_MS = 30_000;
const LAST_WORD_MS = 1_000;

export const bandwidthLimitShape = z.int().min(MIN_MOVE_BANDWIDTH).optional();
const targetBody = z.strictObject({ to: z.string().min(1).optional(), bytesPerSecond: bandwidthLimitShape });
const moveBody = targetBody.extend({
  volume: z.string().refine(isVolumeName, 'this is not a valid volume name'),
});

export const interruptedMoveMessage = (why: string): string =>
  `the data stays on its current host, unless all files had already been copied: ${why}`;

export const beginMoveSession = async (request: ApiRequest<MoveParts>): Promise<ExecSession> =>
  asExecSession(await beginMove(request, validateBody(moveBody, request.body)), formatAsByteCount);

export function beginMoveOperation(
  request: ApiRequest<MoveParts>,
): PlannedOperation<ApiAnswer<VolumeInfo & WithRestartingTasks>, MoveProgressLine> {
  const volume = request.params['volume'] ?? '';
  const { to, bytesPerSecond } = validateBody(targetBody, request.body ?? {});
  readState(request, (state) => volumeHost(state, volume, 'read'));
  return {
    title: `move ${volume}${to === undefined ? '' : ` to ${to}`}`,
    about: { action: 'move', name: volume },
    isCancellable: true,
    async run(report, cancelled) {
      const restarting = readState(request, (state) =>
        tasksFollowingVolumes(state, [volume, ...volumeSetOf(state, volume).volumes]),
      );
      const moved = await runVolumeMove(request, { volume, to, bytesPerSecond }, report, cancelled);
      const [data = moved] = await withLiveVolumeDetails(request, [moved]);
      return { data: { ...data, restarting } };
    },
  };
}

/**
 * The host that has the data runs the move, since only that host can tell that no task writes to the volume
 * any more.
 */
async function beginMove(request: ApiRequest<MoveParts>, options: MoveRequest): Promise<MoveSession> {
  const member = memberOf(request);
  const { hostId, name } = readState(request, (state) => {
    const found = volumeHost(state, options.volume, 'read');
    return { hostId: found, name: hostName(state, found) };
  });
  const place = { hostId, host: name, subject: options.volume, where: 'which has the volume' };
  const asker = { by: member.identity.host, caller: request.caller.name };
  if (hostId !== asker.by)
    return beginRemoteSession(member, place, (stream, peer) =>
      remoteVolumeMove(stream, peer, { ...options, caller: asker.caller }),
    );
  return moveVolume(member, options, asker).catch((error) => {
    throw new ApiError(error instanceof CallRefused ? error.code : 'NOT_RUNNING', firstLineOf(error));
  });
}

/** Moves a volume, and returns it once this host knows its new place. Throws ApiError. */
export async function runVolumeMove(
  request: ApiRequest<MoveParts>,
  options: MoveRequest,
  report: OnProgress<MoveProgressLine>,
  cancelled: AbortSignal,
): Promise<VolumeInfo> {
  const { volume } = options;
  const look = (): VolumeInfo => readState(request, (state) => volumeInfo(state, volume));
  const before = look();
  const isMoved = (forMs: number) =>
    until(() => look().hostId !== before.hostId, { everyMs: LOOK_MS, forMs });
  await untilCopied(await beginMove(request, options), volume, report, cancelled).catch(async (error) => {
    // The volume's host may have died just after it wrote the new home.
    if (cancelled.aborted || !(error instanceof OutcomeUnknown) || !(await isMoved(LAST_WORD_MS)))
      throw error;
  });
  if (await isMoved(NEWS_MS)) return look();
  throw new ApiError(
    'TIMED_OUT',
    `${before.host} has moved ${volume}, but this host does not know its new location yet: check \`shoal volume ls\``,
  );
}

async function untilCopied(
  session: MoveSession,
  volume: string,
  report: OnProgress<MoveProgressLine>,
  cancelled: AbortSignal,
): Promise<void> {
  const giveUp = (): void => session.close();
  let copied: MoveProgressLine['copied'] | undefined;
  cancelled.addEventListener('abort', giveUp);
  try {
    cancelled.throwIfAborted();
    for await (const news of session.news) {
      if ('copied' in news) {
        copied = { volume, ...news.copied };
        report({ progress: [describeMoveProgress(copied)], copied });
      } else report(news);
    }
  } catch (error) {
    giveUp();
    const why = firstLineOf(error);
    const kept = isNoSpaceError(why) ? null : partialMoveMessage(copied);
    const more = kept === null ? '' : `; ${kept}`;
    if (!cancelled.aborted && !(error instanceof OutcomeUnknown))
      throw new ApiError('UNREACHABLE', `the data stays on its current host: ${why}${more}`);
    const { code, message } = errorToFailure(cancelled.reason ?? error);
    throw new OutcomeUnknown(
      code,
      `${volume} stays on its current host, unless all files had already been copied: ${message}${more}`,
    );
  } finally {
    cancelled.removeEventListener('abort', giveUp);
    report({ progress: [] });
  }
}
