/** Lists the complete standbys on this host's disk. */
import type { HeldCopy } from '../../../protocol/base/contract/standby.ts';
import { listMirrors } from '../mirror/copies.ts';
import type { Keeping } from './open.ts';
import { type Origin, originIn } from './origin.ts';

/** Docker's prune may delete a standby long before the next sync. */
const LOOK_EVERY_MS = 10_000;

export const listHeld = async (
  member: Pick<Keeping, 'engine'>,
): Promise<{ volume: string; origin: Origin; takenAt: number }[]> =>
  (await listMirrors(member)).flatMap(({ volume, purpose, takenAtMs, note }) => {
    const origin = originIn(note);
    return purpose === 'standby' && takenAtMs !== null && origin
      ? { volume, origin, takenAt: takenAtMs }
      : [];
  });

/** Tells the core what the disk has now, and returns that. Reports take turns, so that an older list never follows a newer one. */
export function reportHeld(member: Keeping): Promise<HeldCopy[]> {
  const { standby } = member;
  const report = standby.report.then(async () => {
    const copies = (await listHeld(member)).map(
      ({ volume, origin: { from, line, sources }, takenAt }): HeldCopy => {
        const orphan = standby.orphans.get(volume);
        const { finalMark } = sources.get(volume) ?? {};
        return { volume, from, line, takenAt, finalMark, ...(orphan?.takenAt === takenAt && orphan) };
      },
    );
    member.loop.command({ command: 'standbyHeld', copies }, () => undefined);
    watch(member, copies.length > 0);
    return copies;
  });
  standby.report = report.catch(() => undefined);
  return report;
}

function watch(member: Keeping, hasAny: boolean): void {
  const { standby, closing } = member;
  clearInterval(standby.watch);
  const again = () => (closing.aborted ? clearInterval(standby.watch) : reportHeld(member).catch(() => null));
  if (hasAny) standby.watch = setInterval(again, LOOK_EVERY_MS).unref();
}
