/** Does the jobs that the core has for standby copies. */
import type { StandbyJob } from '../../../protocol/contract/standby.ts';
import { installMirror, removeMirror } from '../mirror/copies.ts';
import { setAside } from './aside.ts';
import { expectSameFolder } from './folders.ts';
import { listHeld, reportHeld } from './held.ts';
import { install } from './install.ts';
import type { Keeping } from './open.ts';
import { follow } from './send.ts';
import { sweepSoon } from './sweep.ts';

/** Returns the result that `StandbyJob` names. */
export async function act(member: Keeping, job: StandbyJob): Promise<unknown> {
  if (job.do === 'follow') {
    follow(member, job.sends);
    sweepSoon(member);
    return reportHeld(member);
  }
  const result = await change(member, job);
  // A report that began before the change must not reach the core after the result.
  await member.standby.report;
  return result;
}

async function change(member: Keeping, job: Exclude<StandbyJob, { do: 'follow' }>): Promise<unknown> {
  switch (job.do) {
    case 'install':
      return install(member, job);
    case 'set-aside':
      return { isKept: await setAside(member.engine, job.volume, job.as) };
    case 'keep':
      if ((await listHeld(member)).some(({ volume }) => volume === job.volume))
        await installMirror(member, job.volume, 'standby', { as: job.as });
      return null;
    case 'discard':
      await expectSameFolder(member, job.volume);
      await removeMirror(member, job.volume, 'standby');
      return null;
  }
}
