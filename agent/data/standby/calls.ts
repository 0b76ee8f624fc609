/** The calls `standby`, `standbys` and `removeStandby`: take the syncs of a volume's owner, tell their times, and delete a standby. */

import { whyNotAccepted } from '../../../protocol/data/standby/keeper.ts';
import type { HostId } from '../../../protocol/identity.ts';
import { object } from '../../../protocol/wire/shape.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { accept, refuse, reply } from '../../between/calls/opening.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import { removeMirror } from '../mirror/copies.ts';
import { mirrorRequest, serveMirror } from '../mirror/serve.ts';
import { volumeName } from '../volumes/call-volumes.ts';
import { guardFolders } from './folders.ts';
import { reportHeld } from './held.ts';
import type { Keeping } from './open.ts';
import { originIn } from './origin.ts';
import { sweepSoon } from './sweep.ts';

/** Any host may call, since volumes may lie on workers. The core takes syncs only from the owner. */
export async function serveStandby(
  member: Keeping,
  request: unknown,
  stream: CallStream,
  from: HostId,
): Promise<void> {
  const { volumes, purpose, note } = mirrorRequest(request, 'request');
  const origin = originIn(note);
  if (purpose !== 'standby' || origin?.from !== from)
    return refuse(stream, 'BAD_REQUEST', 'this call takes only standby copies of the calling host');
  const whyNot = (): string | null =>
    member.loop.read((state) => whyNotAccepted(state, from, volumes, origin.line));
  const why = whyNot() ?? (await guardFolders(member, origin));
  if (why !== null) return refuse(stream, 'NOT_ALLOWED', why);
  const report = () => reportHeld(member).catch(() => undefined);
  // A standby may have been deleted from the disk, and the first sync after that may take hours.
  await report();
  await serveMirror(member, request, stream, report, whyNot).finally(() => sweepSoon(member));
}

export async function serveStandbys(member: Keeping, stream: CallStream): Promise<void> {
  await reportHeld(member).then(
    (copies) => reply(stream, { copies }),
    (error) => refuse(stream, 'NOT_RUNNING', firstLineOf(error)),
  );
}

export async function removeStandbyHere(member: Keeping, volume: string): Promise<void> {
  await removeMirror(member, volume, 'standby');
  await reportHeld(member);
}

export async function serveRemoveStandby(
  member: Keeping,
  request: unknown,
  stream: CallStream,
): Promise<void> {
  const { volume } = object({ volume: volumeName })(request, 'removeStandby');
  try {
    await removeStandbyHere(member, volume);
  } catch (error) {
    return refuse(stream, 'BUSY', firstLineOf(error));
  }
  await accept(stream);
  await stream.end();
}
