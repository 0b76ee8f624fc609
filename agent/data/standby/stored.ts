/** Lists the complete standbys on this host's disk. */
import type { LocalStandby } from '../../../protocol/base/contract/standby.ts';
import { listMirrors } from '../mirror/copies.ts';
import type { StandbyContext } from './open.ts';
import { decodeStandbyOrigin, type StandbyOrigin } from './origin.ts';

/** Docker's prune may delete a standby long before the next sync. */
const LOOK_EVERY_MS = 10_000;

export const listStandbys = async (
  member: Pick<StandbyContext, 'engine'>,
): Promise<{ volume: string; origin: StandbyOrigin; takenAt: number }[]> =>
  (await listMirrors(member)).flatMap(({ volume, purpose, takenAtMs, note }) => {
    const origin = decodeStandbyOrigin(note);
    return purpose === 'standby' && takenAtMs !== null && origin
      ? { volume, origin, takenAt: takenAtMs }
      : [];
  });

/**
 * Tells the core what the disk has now, and returns that. Reports take turns, so that an older list never
 * follows a newer one.
 */
export function reportStandbys(member: StandbyContext): Promise<LocalStandby[]> {
  const { standby } = member;
  const report = standby.report.then(async () => {
    const copies = (await listStandbys(member)).map(
      ({ volume, origin: { from, line, sources }, takenAt }): LocalStandby => {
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

function watch(member: StandbyContext, hasAny: boolean): void {
  const { standby, closing } = member;
  clearInterval(standby.watch);
  const again = () =>
    closing.aborted ? clearInterval(standby.watch) : reportStandbys(member).catch(() => null);
  if (hasAny) standby.watch = setInterval(again, LOOK_EVERY_MS).unref();
}
