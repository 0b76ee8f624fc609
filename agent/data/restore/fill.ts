/**
 * Brings a volume or an image from a backup to a host. That host reads the repository itself, so no data
 * passes through the mesh.
 */

import type { ResticRepo } from '../../../protocol/base/contract/backups.ts';
import type { VolumePlan } from '../../../protocol/base/engine.ts';
import { restoreOutcomeUnknownText } from '../../../protocol/base/formats/backups.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { volumeHome } from '../../../protocol/model/volumes/home.ts';
import { servicesUsingVolume } from '../../../protocol/model/volumes/of-slot.ts';
import { ApiError, OutcomeUnknown } from '../../base/api-error.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { appendToError, type OnProgress } from '../../between/operations/operation.ts';
import { runStepOnHost } from '../../between/operations/step.ts';
import { submitCommand } from '../../loop/core.ts';
import type { BackupManifest } from '../backups/layout.ts';
import { expectRepoAccess, recordRestorePoint } from '../backups/mesh-settings.ts';
import type { ManifestVolume } from './find.ts';
import { type RestoreContext, type RestoreWriteRequest, writeFromBackup } from './write.ts';

export interface VolumeFill {
  repository: ResticRepo;
  saved: ManifestVolume;
  /** the volume or folder that gets the files */
  volume: string;
  host: HostId;
  isShared?: boolean | undefined;
  /** otherwise a volume that has data is refused */
  mayReplace?: boolean;
  isInner?: boolean;
  /** the options of a volume that binds a folder, if its services may not exist yet */
  made?: VolumePlan['made'];
  /**
   * volumes that are restored together have the same number, so that their previous files are kept as a set
   */
  batch?: number;
  /**
   * true if the operator has neither named a time nor asked to overwrite data, so newer backups are not
   * superseded
   */
  rejectsNothing?: boolean;
  /** true if an alert is to name the later writes of the lost host, once that returns */
  reportsLoss?: boolean;
}

/**
 * Writes the files, and makes their host the volume's home. Returns the note on the former files. Throws a
 * one-line error. The volume is then unchanged, unless the error says otherwise.
 */
export async function fillVolume(
  member: RestoreContext,
  {
    repository,
    saved,
    volume,
    host,
    isShared,
    batch,
    made,
    rejectsNothing,
    reportsLoss,
    isInner = false,
    mayReplace = isInner,
  }: VolumeFill,
  report: OnProgress,
  signal: AbortSignal,
): Promise<string[]> {
  const { snapshot, path, bytes, isFile = false, hostnames, parents } = saved;
  const target = { volume, bytes, isFile, mayReplace, isInner, batch, hostnames, made, parents };
  const written = await writeAt(member, host, { repository, snapshot, path, target }, report, signal).catch(
    (error) => {
      if (error instanceof OutcomeUnknown) throw appendToError(error, restoreOutcomeUnknownText(volume));
      throw signal.aborted ? appendToError(error, `${volume} is unchanged`) : error;
    },
  );
  const isInPlace = member.loop.read((state) => volumeHome(state, volume) === host);
  await submitCommand(member, {
    command: 'useVolume',
    volume,
    host,
    isThere: true,
    isShared,
    isImplied: true,
    dataAt: reportsLoss ? saved.takenAt : undefined,
  });
  const { anonymous } = saved;
  if (anonymous && volume === saved.name)
    await submitCommand(member, { command: 'assignVolume', volume, anonymous });
  // A new volume beside the original, as that of a clone, has no past to record.
  if (
    volume === saved.name ||
    mayReplace ||
    member.loop.read((state) => servicesUsingVolume(state, volume).length > 0)
  )
    await submitCommand(member, {
      command: 'volumeRestored',
      volume,
      since: saved.takenAt,
      // The data of another host was in use until now.
      at: isInPlace ? written?.at : undefined,
      rejectsNothing,
    });
  await recordRestorePoint(member, volume, Math.floor(saved.takenAt));
  return written?.note ? [written.note] : [];
}

/** A host that has an image of this name keeps its own. */
export const loadImageFromBackup = (
  member: RestoreContext,
  {
    repository,
    saved,
    host,
  }: { repository: ResticRepo; saved: BackupManifest['images'][number]; host: HostId },
  report: OnProgress,
  signal: AbortSignal,
): Promise<{ isKept?: boolean } | undefined> => {
  const { image, snapshot, path } = saved;
  return writeAt(member, host, { repository, snapshot, path, target: { image } }, report, signal);
};

async function writeAt(
  member: RestoreContext,
  host: HostId,
  body: RestoreWriteRequest,
  report: OnProgress,
  signal: AbortSignal,
) {
  expectRepoAccess(member, body.repository, host);
  const name = 'image' in body.target ? body.target.image : body.target.volume;
  const failure = (on: string, error: unknown) =>
    new ApiError('NOT_RUNNING', `cannot restore ${name} on ${on}: ${firstLineOf(error)}`);
  const step = { call: 'readBackup', body, here: writeFromBackup(member, body, signal), failure };
  return runStepOnHost<{ note?: string; at?: number; isKept?: boolean } | undefined>(
    member,
    host,
    step,
    report,
    signal,
  ).finally(() => report({ progress: [] }));
}
