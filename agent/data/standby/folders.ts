/** Protects a standby whose primary now has another folder, as when its task has started again on a disk that is not mounted (rule F6). */
import { sourceOf } from '../../../protocol/auction/standby/sets.ts';
import { object, text } from '../../../protocol/base/wire/shape.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { begin, receive, refuse, reply } from '../../between/calls/opening.ts';
import { peerOf, reach } from '../../between/calls/reach.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import { foldersOf } from '../mirror/open.ts';
import { oneVolume } from '../volumes/call-volumes.ts';
import { listHeld, reportHeld } from './held.ts';
import type { Keeping } from './open.ts';
import { isOtherFolder, noteOf, type Origin, originIn, sourceAt } from './origin.ts';

const ASK_MS = 10_000;

/** Returns why these folders of the primary must not replace the standbys, or null. The core then sets such a standby aside. */
export async function guardFolders(member: Keeping, sync: Origin): Promise<string | null> {
  const others = (await listHeld(member)).filter(({ volume, origin }) => isOtherFolder(origin, sync, volume));
  const [first] = others;
  if (!first) return null;
  const isEmpty = (volume: string): boolean => sync.sources.get(volume)?.isEmpty === true;
  for (const { volume, takenAt } of others)
    member.standby.orphans.set(volume, { takenAt, newFolder: isEmpty(volume) ? 'empty' : 'filled' });
  await reportHeld(member);
  return isEmpty(first.volume)
    ? `${first.volume} is a new, empty folder on its primary, so it was not synced and the standby keeps its files: is the disk mounted?`
    : `the folder of ${first.volume} on its primary has been replaced, so the old standby copy is set aside before the next sync`;
}

/** Throws unless the primary still has the standby's folder. A former standby host gets no sync that would tell it. */
export async function expectSameFolder(member: Keeping, volume: string): Promise<void> {
  const primary = member.loop.read((state) => sourceOf(state, volume)?.host);
  const held = (await listHeld(member)).find((one) => one.volume === volume);
  if (primary === undefined || held?.origin.from !== primary) return;
  const stream = await reach(member, primary, AbortSignal.timeout(ASK_MS));
  await begin(stream, 'standbyFolder', { volume }, peerOf(member, primary));
  const origin = originIn(object({ note: text(1_000) })(await receive(stream), 'standbyFolder').note);
  const why = origin ? await guardFolders(member, origin) : 'the primary did not identify its folder';
  if (why !== null) throw new Error(why);
}

/** The call `standbyFolder`: names the folder that a volume has on this host. */
export async function serveStandbyFolder(
  member: Keeping,
  request: unknown,
  stream: CallStream,
): Promise<void> {
  const { volume } = oneVolume(request, 'standbyFolder');
  try {
    const sources = (await foldersOf(member.engine, [volume])).map((at) => [volume, sourceAt(at)] as const);
    await reply(stream, { note: noteOf({ from: member.identity.host, line: 0, sources: new Map(sources) }) });
  } catch (error) {
    await refuse(stream, 'NOT_RUNNING', firstLineOf(error));
  }
}
