/** Carries out the actions that the core has for standby copies. */
import type { StandbyAction } from '../../../protocol/base/contract/standby.ts';
import { installMirror, removeMirror } from '../mirror/copies.ts';
import { lastSetAsideWrite, lastVolumeWrite } from '../volumes/last-write.ts';
import { setVolumeAside } from './aside.ts';
import { expectSamePrimaryFolder } from './folders.ts';
import { installStandby } from './install.ts';
import type { StandbyContext } from './open.ts';
import { updateStandbySenders } from './send.ts';
import { listStandbys, reportStandbys } from './stored.ts';
import { sweepPartialStandbysSoon } from './sweep.ts';

/** Returns the result that `StandbyAction` names. */
export async function actOnStandby(member: StandbyContext, action: StandbyAction): Promise<unknown> {
  if (action.do === 'follow') {
    updateStandbySenders(member, action.sends);
    sweepPartialStandbysSoon(member);
    return reportStandbys(member);
  }
  // If the files cannot be read, assume a write just now: a needless alert is better than a hidden loss.
  if (action.do === 'date')
    return { writtenAt: await lastVolumeWrite(member.engine, action.volume).catch(() => Date.now()) };
  const result = await change(member, action);
  const aside = action.do === 'install' ? action.aside : action.do === 'set-aside' ? action.as : null;
  const writtenAt =
    aside !== null && result?.isKept ? await lastSetAsideWrite(member.engine, aside) : undefined;
  // A report that began before the change must not reach the core after the result.
  await member.standby.report;
  return result && { ...result, writtenAt };
}

async function change(
  member: StandbyContext,
  action: Exclude<StandbyAction, { do: 'follow' | 'date' }>,
): Promise<{ isKept: boolean } | null> {
  switch (action.do) {
    case 'install':
      return installStandby(member, action);
    case 'set-aside':
      return { isKept: await setVolumeAside(member.engine, action.volume, action.as) };
    case 'keep':
      if ((await listStandbys(member)).some(({ volume }) => volume === action.volume))
        await installMirror(member, action.volume, 'standby', { as: action.as });
      return null;
    case 'discard':
      await expectSamePrimaryFolder(member, action.volume);
      await removeMirror(member, action.volume, 'standby');
      return null;
  }
}
