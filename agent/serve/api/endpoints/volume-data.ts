/** Saves the files of a volume as a tar, and writes them back. */

import { z } from 'zod';
import { chooseRestoreHost } from '../../../../protocol/auction/placement/lost-data.ts';
import { onceHealthyClaim } from '../../../../protocol/auction/slots/slots.ts';
import type { RestartedTask } from '../../../../protocol/base/contract/sessions.ts';
import type { HostId } from '../../../../protocol/base/identity.ts';
import type { State } from '../../../../protocol/base/state.ts';
import { hostName } from '../../../../protocol/membership/verdict/view.ts';
import { findHost } from '../../../../protocol/model/services/find.ts';
import {
  handoverWarnings,
  refuseHandover,
  refuseStalledRestoreHost,
} from '../../../../protocol/model/volumes/handover.ts';
import { copyHostsOf, homeWithData } from '../../../../protocol/model/volumes/home.ts';
import { isOnEachHost } from '../../../../protocol/model/volumes/known.ts';
import { lostHostName } from '../../../../protocol/model/volumes/lost.ts';
import { anonymousUseOf } from '../../../../protocol/model/volumes/of-slot.ts';
import { isVolumeName } from '../../../../protocol/rows/records/volume.ts';
import { noSuchVolume, volumeInfo } from '../../../../protocol/views/queries/volumes.ts';
import { ApiError } from '../../../base/api-error.ts';
import { firstLineOf } from '../../../base/system/error-text.ts';
import { openClientBulkSession } from '../../../between/bulk/client.ts';
import type { AskContext } from '../../../between/calls/ask-hosts.ts';
import type { SnapshotContext } from '../../../data/mirror/snapshot.ts';
import { openVolumeSession, type VolumeDataRequest } from '../../../data/tar/call-data.ts';
import type { VolumeArrivals } from '../../../data/volumes/arrivals.ts';
import { slotsWithVolume, tasksToRestart } from '../../../data/volumes/users.ts';
import type { ExecOutput, ExecSession } from '../../../drivers/engine/engine.ts';
import { validateBody } from '../../../features/inputs/body.ts';
import { orFail } from '../../../features/inputs/or-fail.ts';
import { refuseOnWorker } from '../../../features/inputs/worker.ts';
import { type ApiRequest, memberOf, readState, runAuthorizedCommand } from '../../requests/handler.ts';
import { beginRemoteSession } from '../session.ts';

type Parts = AskContext & SnapshotContext & { engine: VolumeArrivals };

const dataBody = z.strictObject({
  volume: z.string().refine(isVolumeName, 'this is not a valid volume name'),
  action: z.enum(['read', 'write']),
  host: z.string().min(1).optional(),
  before: z.string().min(1).optional(),
  after: z.string().min(1).optional(),
});

export async function beginVolumeDataSession(request: ApiRequest<Parts>): Promise<ExecSession> {
  const { volume, action, host, before, after } = validateBody(dataBody, request.body);
  const found = readState(request, (state) => {
    const hostId = orFail(host === undefined ? volumeHost(state, volume, action) : findHost(state, host));
    const isHome = isOnEachHost(state, volume) || volumeInfo(state, volume).hostId === hostId;
    if (action === 'write') orFail(refuseStalledRestoreHost(state, volume, hostId));
    return { hostId, name: hostName(state, hostId), isHome, role: state.identity.role };
  });
  const becomesHome = action === 'write' && !found.isHome;
  if (becomesHome) {
    refuseOnWorker(memberOf(request));
    orFail(readState(request, (state) => refuseHandover(state, volume, found.hostId)));
  }
  const commands =
    before === undefined && after === undefined
      ? undefined
      : { container: readState(request, (state) => taskWith(state, volume, found.hostId)), before, after };
  const session = await beginAt(request, found, { volume, action, mayReplace: true, commands });
  if (action === 'read') return session;
  let tasks: RestartedTask[] = [];
  async function* output(): AsyncIterable<ExecOutput> {
    yield* becomesHome ? withHandoverWarnings(request, session, volume, found.hostId) : session.output;
    yield { stream: 'stdout', bytes: Buffer.from(JSON.stringify(tasks)) };
  }
  return {
    ...session,
    output: output(),
    endInput() {
      tasks = readState(request, (state) => tasksToRestart(state, volume, found.hostId));
      session.endInput();
    },
    async exitCode() {
      const code = await session.exitCode();
      const isChosen =
        becomesHome ||
        (found.role === 'operator' && readState(request, (state) => beganEmpty(state, volume)));
      if (code === 0 && isChosen)
        await runAuthorizedCommand(request, {
          command: 'useVolume',
          volume,
          host: found.hostId,
          isThere: true,
          isImplied: true,
        });
      // A tar does not tell the moment of its data. The files are in place, so a refusal must not fail the
      // restore.
      if (code === 0 && found.role === 'operator')
        await runAuthorizedCommand(request, { command: 'volumeRestored', volume, since: 0 })
          .then(() => runAuthorizedCommand(request, { command: 'renewBackups', restored: [volume] }))
          .catch(() => undefined);
      return code;
    },
  };
}

/** Clients print only the first line of standard error, so the warnings continue the session's own note. */
async function* withHandoverWarnings(
  request: ApiRequest,
  session: ExecSession,
  volume: string,
  host: HostId,
): AsyncIterable<ExecOutput> {
  let separator = '';
  for await (const piece of session.output) {
    if (piece.stream === 'stderr') separator = '; ';
    yield piece;
  }
  const [warning] = readState(request, (state) => handoverWarnings(state, [volume], host));
  if (warning && (await session.exitCode()) === 0)
    yield { stream: 'stderr', bytes: Buffer.from(separator + warning) };
}

/**
 * True for the only copy of a volume that a task has created. `shoal restore` reports such a volume until its
 * files are restored (rule D22).
 */
const beganEmpty = (state: State, volume: string): boolean =>
  homeWithData(state, volume) === null &&
  copyHostsOf(state, volume).length <= 1 &&
  !isOnEachHost(state, volume) &&
  !anonymousUseOf(state, volume);

/** The container of a task that has the volume on this host. */
function taskWith(state: State, volume: string, host: HostId): string {
  const claims = slotsWithVolume(state, volume, host).map((slot) => onceHealthyClaim(state, slot));
  const found = claims.find((claim) => claim?.row.origin === host)?.body.container;
  if (found) return found;
  throw new ApiError(
    'NOT_RUNNING',
    `no task that uses ${volume} is running on ${hostName(state, host)}, so omit --before and --after`,
  );
}

/** Finds the host that has the volume's data. A new volume is written on this host. */
export function volumeHost(state: State, volume: string, action: VolumeDataRequest['action']): HostId {
  const { hostId, copies } = volumeInfo(state, volume);
  const used = copies.filter(({ isUsed }) => isUsed);
  if (used.length > 1) {
    const names = used.map(({ host }) => host).join(', ');
    throw new ApiError(
      'BAD_REQUEST',
      `${volume} has different data on each of ${names}: choose one with --host`,
    );
  }
  const found = used[0]?.hostId ?? hostId;
  if (found !== null && (action === 'write' || used.length > 0)) return found;
  if (action === 'write') return chooseRestoreHost(state, volume) ?? state.self;
  if (lostHostName(state, volume) !== null)
    throw new ApiError('NOT_FOUND', `${volume} is lost: no host has its files`);
  if (found !== null)
    throw new ApiError(
      'NOT_FOUND',
      `${volume} has no data yet: wait until \`shoal ps\` shows its task running`,
    );
  return orFail<never>(noSuchVolume(state, volume));
}

function beginAt(
  request: ApiRequest<Parts>,
  { hostId, name }: { hostId: HostId; name: string },
  options: VolumeDataRequest,
): Promise<ExecSession> {
  const member = memberOf(request);
  if (hostId !== member.identity.host)
    return beginRemoteSession(
      member,
      { hostId, host: name, subject: options.volume, where: 'which has the volume' },
      (stream, peer) => openClientBulkSession(stream, 'volumeData', options, peer),
    );
  return openVolumeSession(member, options).catch((error) => {
    throw new ApiError('NOT_RUNNING', `${options.volume} on ${name}: ${firstLineOf(error)}`);
  });
}
