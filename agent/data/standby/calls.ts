/** The calls `standby` and `removeStandby`: take the syncs of a volume's primary, and delete a standby. */

import { whySyncRefused } from '../../../protocol/auction/standby/standby-host.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { refuseCall } from '../../between/calls/opening.ts';
import { commandCall } from '../../between/calls/order.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import { removeMirror } from '../mirror/copies.ts';
import { mirrorRequestShape, serveMirror } from '../mirror/serve.ts';
import { oneVolumeShape } from '../volumes/call-volumes.ts';
import { guardReplacedFolders } from './folders.ts';
import type { StandbyContext } from './open.ts';
import { decodeStandbyOrigin } from './origin.ts';
import { reportStandbys } from './stored.ts';
import { sweepPartialStandbysSoon } from './sweep.ts';

/** Any host may call, since volumes may lie on workers. The core takes syncs only from the primary. */
export async function serveStandbySyncs(
  member: StandbyContext,
  request: unknown,
  stream: CallStream,
  from: HostId,
): Promise<void> {
  const { volumes, purpose, note } = mirrorRequestShape(request, 'request');
  const origin = decodeStandbyOrigin(note);
  if (purpose !== 'standby' || origin?.from !== from)
    return refuseCall(stream, 'BAD_REQUEST', 'this call accepts only standby copies from the calling host');
  const whyNot = (): string | null =>
    member.loop.read((state) => whySyncRefused(state, from, volumes, origin.line));
  const why = whyNot() ?? (await guardReplacedFolders(member, origin));
  if (why !== null) return refuseCall(stream, 'NOT_ALLOWED', why);
  const report = () => reportStandbys(member).catch(() => undefined);
  // A standby may have been deleted from the disk, and the first sync after that may take hours.
  await report();
  await serveMirror(member, request, stream, report, whyNot).finally(() => sweepPartialStandbysSoon(member));
}

export const removeStandbyCall = commandCall(
  'removeStandby',
  oneVolumeShape,
  async (member: StandbyContext, { volume }) => {
    await removeMirror(member, volume, 'standby');
    await reportStandbys(member);
  },
);
