/**
 * Protects a standby whose primary now has another folder, as when its task has started again on a disk that
 * is not mounted (rule F6).
 */
import { primaryCopyOf } from '../../../protocol/auction/standby/sets.ts';
import { object, text } from '../../../protocol/base/wire/shape.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { beginCall, receiveMessage, refuseCall, replyToCall } from '../../between/calls/opening.ts';
import { calledHostOf, openCallTo } from '../../between/calls/reach.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import { volumeFolders } from '../mirror/open.ts';
import { oneVolumeShape } from '../volumes/call-volumes.ts';
import type { StandbyContext } from './open.ts';
import {
  decodeStandbyOrigin,
  encodeStandbyOrigin,
  identifyFolder,
  isSourceReplaced,
  type StandbyOrigin,
} from './origin.ts';
import { listStandbys, reportStandbys } from './stored.ts';

const ASK_MS = 10_000;

/**
 * Returns why these folders of the primary must not replace the standbys, or null. The core then sets such a
 * standby aside.
 */
export async function guardReplacedFolders(
  member: StandbyContext,
  sync: StandbyOrigin,
): Promise<string | null> {
  const others = (await listStandbys(member)).filter(({ volume, origin }) =>
    isSourceReplaced(origin, sync, volume),
  );
  const [first] = others;
  if (!first) return null;
  const isEmpty = (volume: string): boolean => sync.sources.get(volume)?.isEmpty === true;
  for (const { volume, takenAt } of others)
    member.standby.orphans.set(volume, { takenAt, newFolder: isEmpty(volume) ? 'empty' : 'filled' });
  await reportStandbys(member);
  return isEmpty(first.volume)
    ? `${first.volume} is a new, empty folder on its primary, so it was not synced and the standby keeps its files: is the disk mounted?`
    : `the folder of ${first.volume} on its primary has been replaced, so the old standby copy is set aside before the next sync`;
}

/**
 * Throws unless the primary still has the standby's folder. A former standby host gets no sync that would
 * tell it.
 */
export async function expectSamePrimaryFolder(member: StandbyContext, volume: string): Promise<void> {
  const primary = member.loop.read((state) => primaryCopyOf(state, volume)?.host);
  const held = (await listStandbys(member)).find((one) => one.volume === volume);
  if (primary === undefined || held?.origin.from !== primary) return;
  const stream = await openCallTo(member, primary, AbortSignal.timeout(ASK_MS));
  await beginCall(stream, 'standbyFolder', { volume }, calledHostOf(member, primary));
  const origin = decodeStandbyOrigin(
    object({ note: text(1_000) })(await receiveMessage(stream), 'standbyFolder').note,
  );
  const why = origin ? await guardReplacedFolders(member, origin) : 'the primary did not identify its folder';
  if (why !== null) throw new Error(why);
}

/** The call `standbyFolder`: names the folder that a volume has on this host. */
export async function serveFolderIdentity(
  member: StandbyContext,
  request: unknown,
  stream: CallStream,
): Promise<void> {
  const { volume } = oneVolumeShape(request, 'standbyFolder');
  try {
    const sources = (await volumeFolders(member.engine, [volume])).map(
      (at) => [volume, identifyFolder(at)] as const,
    );
    await replyToCall(stream, {
      note: encodeStandbyOrigin({ from: member.identity.host, line: 0, sources: new Map(sources) }),
    });
  } catch (error) {
    await refuseCall(stream, 'NOT_RUNNING', firstLineOf(error));
  }
}
