/** The calls `standby` and `removeStandby`: take the syncs of a volume's primary, and delete a standby. */

import { whyNotAccepted } from '../../../protocol/auction/standby/standby-host.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { refuse } from '../../between/calls/opening.ts';
import { order } from '../../between/calls/order.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import { removeMirror } from '../mirror/copies.ts';
import { mirrorRequest, serveMirror } from '../mirror/serve.ts';
import { oneVolume } from '../volumes/call-volumes.ts';
import { guardFolders } from './folders.ts';
import { reportHeld } from './held.ts';
import type { Keeping } from './open.ts';
import { originIn } from './origin.ts';
import { sweepSoon } from './sweep.ts';

/** Any host may call, since volumes may lie on workers. The core takes syncs only from the primary. */
export async function serveStandby(
  member: Keeping,
  request: unknown,
  stream: CallStream,
  from: HostId,
): Promise<void> {
  const { volumes, purpose, note } = mirrorRequest(request, 'request');
  const origin = originIn(note);
  if (purpose !== 'standby' || origin?.from !== from)
    return refuse(stream, 'BAD_REQUEST', 'this call accepts only standby copies from the calling host');
  const whyNot = (): string | null =>
    member.loop.read((state) => whyNotAccepted(state, from, volumes, origin.line));
  const why = whyNot() ?? (await guardFolders(member, origin));
  if (why !== null) return refuse(stream, 'NOT_ALLOWED', why);
  const report = () => reportHeld(member).catch(() => undefined);
  // A standby may have been deleted from the disk, and the first sync after that may take hours.
  await report();
  await serveMirror(member, request, stream, report, whyNot).finally(() => sweepSoon(member));
}

export const removeStandbyCall = order('removeStandby', oneVolume, async (member: Keeping, { volume }) => {
  await removeMirror(member, volume, 'standby');
  await reportHeld(member);
});
