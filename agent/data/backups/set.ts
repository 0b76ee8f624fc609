/**
 * The operation that gives the mesh a repository. It stores nothing unless the live operator hosts can write
 * there.
 */
import { z } from 'zod';
import type {
  MeshBackupResult,
  MeshBackupSettings,
  ResticRepo,
} from '../../../protocol/base/contract/backups.ts';
import {
  DEFAULT_BACKUP_CRON,
  DEFAULT_RETENTION,
  MESH_BACKUP_NAME,
} from '../../../protocol/base/formats/backups.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import {
  isKnownMeshRepository,
  meshBackupNotes,
  refuseMeshBackup,
} from '../../../protocol/control/commands/objects/mesh-backup.ts';
import { liveHosts } from '../../../protocol/membership/verdict/view.ts';
import { meshBackupOf } from '../../../protocol/model/objects/mesh-backup.ts';
import { isOperator } from '../../../protocol/model/objects/readers.ts';
import { stackPlansInMeshRepo } from '../../../protocol/views/backups/plans.ts';
import { ApiError } from '../../base/api-error.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import type { PlannedOperation } from '../../between/operations/registry.ts';
import { validateBody } from '../../features/inputs/body.ts';
import { orFail } from '../../features/inputs/or-fail.ts';
import { refuseOnWorker } from '../../features/inputs/worker.ts';
import type { ApiAnswer, Core } from '../../loop/core.ts';
import { listResticSnapshots } from './layout.ts';
import { storeMeshBackupSettings } from './mesh-settings.ts';
import { type BackupContext, backupSettingsShape, keepRulesShape, resticRepoShape } from './request.ts';
import { testRepoAccess } from './trial.ts';

const setBody = z.strictObject({
  ...backupSettingsShape.shape,
  keep: keepRulesShape.nullish(),
  repository: resticRepoShape,
  init: z.boolean().default(false),
});

/**
 * Warns if the newest backup is of another mesh. An operator who sets an old repository on new hosts may
 * expect the data to be back.
 */
async function foreignNotes(
  member: BackupContext,
  repository: ResticRepo,
  signal: AbortSignal,
): Promise<string[]> {
  const newest = (await listResticSnapshots(member, repository, MESH_BACKUP_NAME, { signal })).at(-1);
  if (!newest || newest.mesh === member.identity.mesh) return [];
  const keys = repository.credentials === null ? [] : ['--credentials-file', 'FILE'];
  return [
    `this repository has backups of another mesh. To bring that mesh back, run \`${shoalCommand('restore', '--from', repository.to, ...keys)}\` now, before a backup of this one becomes the newest`,
  ];
}

export function beginMeshBackupSetup(
  member: BackupContext & Core,
  body: unknown,
): PlannedOperation<ApiAnswer<MeshBackupResult>> {
  const { repository: given, init, keep, ...asked } = validateBody(setBody, body);
  const { read } = member.loop;
  refuseOnWorker(member);
  // Settings that are not given stay. Otherwise new credentials would bring back the default `keep` and
  // delete backups.
  const held = read(meshBackupOf) ?? { to: given.to, schedule: DEFAULT_BACKUP_CRON, keep: DEFAULT_RETENTION };
  const repository = { ...given, image: given.image ?? held.image };
  const settings: MeshBackupSettings = {
    to: repository.to,
    schedule: asked.schedule ?? held.schedule,
    timezone: asked.timezone ?? held.timezone,
    keep: keep === null ? undefined : (keep ?? held.keep),
    exclude: asked.exclude ?? held.exclude,
    image: repository.image,
    beforeRelease: (asked.beforeRelease ?? held.beforeRelease) || undefined,
  };
  const check = () => orFail(read((state) => refuseMeshBackup(state, settings, repository)));
  check();
  return {
    title: 'set up the backups of the mesh',
    isCancellable: true,
    async run(report, cancelled) {
      report({ step: `opening ${repository.to}` });
      const hosts = read((state) => liveHosts(state).filter((host) => isOperator(state, host))).sort();
      const mayInit = init || !read((state) => isKnownMeshRepository(state, repository.to));
      const trial = { name: MESH_BACKUP_NAME, repository, hosts, mayInit, init: '--init' };
      const foreign = await testRepoAccess(member, trial, cancelled)
        .then(() => foreignNotes(member, repository, cancelled))
        .catch((error) => {
          cancelled.throwIfAborted();
          throw new ApiError('NOT_RUNNING', `the backup settings were not changed: ${firstLineOf(error)}`);
        });
      check();
      const stored = await storeMeshBackupSettings(member, settings, repository);
      const stacks = read(stackPlansInMeshRepo).map(({ name }) => name);
      const notes = [...foreign, ...read((state) => meshBackupNotes(state, repository))];
      return { ...stored, data: { settings, stacks, notes } };
    },
  };
}
