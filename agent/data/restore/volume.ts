/** The operation that fills one volume from a scheduled backup. */

import { z } from 'zod';
import type { BackupSelector, RestoredVolume } from '../../../protocol/base/contract/recover.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import type { RestoreDecision } from '../../../protocol/control/commands/volumes/refill.ts';
import { findHost } from '../../../protocol/model/services/find.ts';
import { refuseHandover } from '../../../protocol/model/volumes/handover.ts';
import { isVolumeName } from '../../../protocol/rows/records/volume.ts';
import { olderDataWarnings } from '../../../protocol/views/queries/lost-jobs.ts';
import { ApiError } from '../../base/api-error.ts';
import { calledHostOf } from '../../between/calls/reach.ts';
import type { RouteRequest } from '../../between/operations/own-routes.ts';
import type { PlannedOperation } from '../../between/operations/registry.ts';
import { validateBody } from '../../features/inputs/body.ts';
import { orFail } from '../../features/inputs/or-fail.ts';
import { refuseOnWorker } from '../../features/inputs/worker.ts';
import type { ApiAnswer } from '../../loop/core.ts';
import { tasksToRestart } from '../volumes/users.ts';
import {
  backupChoiceShape,
  checkRestoreHost,
  formerCopyNote,
  keptDataNote,
  lostJobWorkNotes,
  planVolumeFills,
  warnOfRestore,
} from './data.ts';
import { fillVolume } from './fill.ts';
import { findVolumeBackup } from './find.ts';
import { type ExistingFiles, existingFilesError } from './found-files.ts';
import { renewBackups } from './given-up.ts';
import { toIsoSecond } from './seconds.ts';
import type { RestoreContext } from './write.ts';

const restoreBody = backupChoiceShape.extend({
  host: z.string().min(1).optional(),
  as: z.string().refine(isVolumeName, 'this is not a valid volume name').optional(),
  overwrite: z.boolean().default(false),
});

export function beginVolumeRestore(
  member: RestoreContext,
  request: RouteRequest,
): PlannedOperation<ApiAnswer<RestoredVolume>> {
  const { host: named, as, overwrite, ...choice } = validateBody(restoreBody, request.body ?? {});
  const original = request.params['volume'] ?? '';
  const volume = as ?? original;
  refuseOnWorker(member);
  const given = named === undefined ? undefined : orFail(member.loop.read((state) => findHost(state, named)));
  return {
    title: `restore ${volume} from its backup`,
    about: { action: 'restore', name: volume },
    isCancellable: true,
    async run(report, cancelled) {
      report({ step: `reading the backups of ${original}` });
      const found = await findVolumeBackup(member, original, { ...choice, asks: true }, cancelled);
      const { repository, isOfMesh, saved, unread } = found;
      const wanted = { name: volume, hostName: saved.host, repository, isOfMesh };
      const plan = await planVolumeFills(member, [], [wanted]);
      const refill = plan[0]!;
      if (refill.action === 'keep' && !overwrite) throw keptError(member, volume, refill);
      const host = given ?? (await plannedHost(member, refill, { name: volume, saved }, choice));
      checkRestoreHost(member, wanted, volume, host);
      orFail(member.loop.read((state) => refuseHandover(state, volume, host)));
      warnOfRestore(member, [{ name: volume, host, saved, isReplacing: refill.action === 'keep' }], report);
      const jobs = lostJobWorkNotes(member, [volume], saved.takenAt);
      const { name } = calledHostOf(member, host);
      const at = toIsoSecond(saved.takenAt);
      report({ step: `restoring ${volume} of ${at} on ${name}` });
      const data = [{ volume, since: saved.takenAt }];
      for (const note of member.loop.read((state) => olderDataWarnings(state, data))) report({ note });
      const tasks = member.loop.read((state) => tasksToRestart(state, volume, host));
      // If the data in use is lost, `overwrite` only replaces an older copy.
      const rejectsNothing = refill.action !== 'keep' && choice.atMs === undefined;
      const kept = await fillVolume(
        member,
        { repository, saved, volume, host, mayReplace: overwrite, rejectsNothing },
        report,
        cancelled,
      );
      await renewBackups(member, [volume], !rejectsNothing, report);
      const former = refill.action === 'fill' ? refill.former : refill.action === 'keep' && refill.host;
      const notes = former && former !== host ? [formerCopyNote(member, volume, former)] : [];
      notes.push(
        ...found.notes,
        ...kept,
        ...jobs,
        ...unread.map((why) => `another repository may have a newer backup of ${original}: ${why}`),
      );
      return { data: { volume, host: name, at, bytes: saved.bytes, notes, tasks } };
    },
  };
}

function keptError(
  member: RestoreContext,
  volume: string,
  kept: RestoreDecision & { action: 'keep' },
): ApiError {
  const advice = 'add --as NAME to restore it alongside the current files, or --overwrite to replace them';
  return new ApiError('BAD_REQUEST', `${keptDataNote(member, volume, kept)}: ${advice}`);
}

async function plannedHost(
  member: RestoreContext,
  refill: RestoreDecision,
  volume: Omit<ExistingFiles, 'hosts'>,
  choice: BackupSelector,
): Promise<HostId> {
  if (refill.action === 'refuse') throw new ApiError('BAD_REQUEST', refill.why);
  if (refill.action === 'choose')
    throw await existingFilesError(member, [{ ...volume, hosts: refill.hosts }], choice);
  return refill.host;
}
