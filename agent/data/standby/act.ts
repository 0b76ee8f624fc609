/** Carries out the actions that the core has for standby copies. */
import type { StandbyAction } from '../../../protocol/base/contract/standby.ts';
import { installMirror, removeMirror } from '../mirror/copies.ts';
import { lastWriteIn, lastWriteOf } from '../volumes/last-write.ts';
import { setAside } from './aside.ts';
import { expectSameFolder } from './folders.ts';
import { listHeld, reportHeld } from './held.ts';
import { install } from './install.ts';
import type { Keeping } from './open.ts';
import { follow } from './send.ts';
import { sweepSoon } from './sweep.ts';

/** Returns the result that `StandbyAction` names. */
export async function act(member: Keeping, action: StandbyAction): Promise<unknown> {
  if (action.do === 'follow') {
    follow(member, action.sends);
    sweepSoon(member);
    return reportHeld(member);
  }
  // If the files cannot be read, assume a write just now: a needless alert is better than a hidden loss.
  if (action.do === 'date')
    return { writtenAt: await lastWriteOf(member.engine, action.volume).catch(() => Date.now()) };
  const result = await change(member, action);
  const aside = action.do === 'install' ? action.aside : action.do === 'set-aside' ? action.as : null;
  const writtenAt = aside !== null && result?.isKept ? await lastWriteIn(member.engine, aside) : undefined;
  // A report that began before the change must not reach the core after the result.
  await member.standby.report;
  return result && { ...result, writtenAt };
}

async function change(
  member: Keeping,
  action: Exclude<StandbyAction, { do: 'follow' | 'date' }>,
): Promise<{ isKept: boolean } | null> {
  switch (action.do) {
    case 'install':
      return install(member, action);
    case 'set-aside':
      return { isKept: await setAside(member.engine, action.volume, action.as) };
    case 'keep':
      if ((await listHeld(member)).some(({ volume }) => volume === action.volume))
        await installMirror(member, action.volume, 'standby', { as: action.as });
      return null;
    case 'discard':
      await expectSameFolder(member, action.volume);
      await removeMirror(member, action.volume, 'standby');
      return null;
  }
}
