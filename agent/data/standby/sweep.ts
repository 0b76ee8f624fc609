/**
 * Deletes first copies that were never completed, once this host is no longer their standby host. The core
 * knows only of complete copies.
 */
import { standbyPlan } from '../../../protocol/model/volumes/standbys.ts';
import { listMirrors, removeMirror } from '../mirror/copies.ts';
import type { StandbyContext } from './open.ts';

/** The primary's new plan arrives within this time after it has ended its sync. */
const WAIT_MS = 30_000;

export function sweepPartialStandbysSoon(member: StandbyContext): void {
  // The next sync or start tries again.
  setTimeout(() => sweep(member).catch(() => undefined), WAIT_MS).unref();
}

async function sweep(member: StandbyContext): Promise<void> {
  if (member.closing.aborted) return;
  const isStandbyHost = (volume: string): boolean =>
    member.loop.read((state) => standbyPlan(state, volume)?.keepers.includes(state.self) === true);
  const stale = (await listMirrors(member)).find(
    ({ volume, purpose, takenAtMs }) => purpose === 'standby' && takenAtMs === null && !isStandbyHost(volume),
  );
  if (!stale) return;
  await removeMirror(member, stale.volume, 'standby');
  await sweep(member);
}
