/** Tells repositories which backups a restore, undo or revert has given up (rule G12). */

import { plansAwaitingRenewal } from '../../../protocol/control/commands/volumes/renew-backups.ts';
import { scheduleNow } from '../../../protocol/model/schedules/ticks.ts';
import { dataRewindsOf } from '../../../protocol/model/volumes/rewinds.ts';
import { backupContents } from '../../../protocol/views/backups/contents.ts';
import { type BackupPlan, checkedRepositoryOf } from '../../../protocol/views/backups/plans.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { withTimeout } from '../../base/waiting.ts';
import type { OnProgress } from '../../between/operations/operation.ts';
import { submitCommand } from '../../loop/core.ts';
import { REWINDS_PATH, rewindsTag } from '../backups/layout.ts';
import type { ResticContext } from '../backups/restic.ts';
import { createResticSnapshot } from '../backups/snapshot.ts';
import type { RestoreContext } from './write.ts';

export type GivenUpContext = ResticContext & Pick<RestoreContext, 'identity'>;

/** restic would try for 15 minutes, although the command is complete. */
const WRITE_MS = 30_000;

async function saveRewinds(member: GivenUpContext, plan: BackupPlan): Promise<void> {
  const { read } = member.loop;
  const repository = read((state) => checkedRepositoryOf(state, plan));
  if (typeof repository === 'string') throw new Error(repository);
  const run = { name: plan.name, kind: plan.kind, at: read(scheduleNow), mesh: member.identity.mesh };
  const tags = read((state) =>
    backupContents(state, plan).volumes.map(({ name }) => rewindsTag(name, dataRewindsOf(state, name))),
  );
  const args = [...tags.map((tag) => `--tag=${tag}`), REWINDS_PATH];
  const files = { [REWINDS_PATH]: 'see the tags' };
  const options = { files, isShared: true, isAwaited: true, signal: AbortSignal.timeout(WRITE_MS) };
  // The signal does not end the pull of restic's image.
  await withTimeout(createResticSnapshot(member, { repository, run }, args, options), WRITE_MS);
}

/**
 * Call this once the volumes have gone back to older data. Returns a note for each repository that cannot be
 * written, which does not fail the command.
 */
export async function markGivenUpBackups(member: GivenUpContext, volumes: string[]): Promise<string[]> {
  const plans = member.loop.read((state) => plansAwaitingRenewal(state, volumes));
  const notes = plans.map((plan) =>
    saveRewinds(member, plan).then(
      () => [],
      (error) => [
        `until the next backup of ${plan.name}, a new mesh would restore the data that this command has replaced, since ${plan.settings.to} cannot be written: ${firstLineOf(error)}`,
      ],
    ),
  );
  return (await Promise.all(notes)).flat();
}

/** Requests a backup of the restored data, which may take hours. `wentBack`: newer data was given up. */
export async function renewBackups(
  member: RestoreContext,
  restored: string[],
  wentBack: boolean,
  report: OnProgress,
): Promise<void> {
  await submitCommand(member, { command: 'renewBackups', restored });
  for (const note of wentBack ? await markGivenUpBackups(member, restored) : []) report({ note });
}
