/**
 * Gives the existing services, configs and secrets of a stack the versions that belong to the data of a
 * backup (rule D36).
 */

import type { ServiceInBackup, StateBackup } from '../../../protocol/base/contract/api.ts';
import type { RepoRestoreItem } from '../../../protocol/base/contract/recover.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { STACK_LABEL } from '../../../protocol/base/formats/spec.ts';
import { sameValue } from '../../../protocol/base/wire/same.ts';
import { unfinishedUpgradeFailure } from '../../../protocol/control/commands/during-upgrade.ts';
import { refuseOpeningRestore } from '../../../protocol/control/guards/restored-path.ts';
import { refuseRevokedGrants } from '../../../protocol/control/users/revoked.ts';
import { fileUses } from '../../../protocol/model/files/uses.ts';
import { backupSecretsOf } from '../../../protocol/model/services/backups.ts';
import { listChanges } from '../../../protocol/model/services/changes.ts';
import { serviceNamed, stackServices } from '../../../protocol/model/services/find.ts';
import { lostHostName } from '../../../protocol/model/volumes/lost.ts';
import { withPresentRules } from '../../../protocol/network/domains/access/restored.ts';
import { servicesForBackup, volumesForBackup } from '../../../protocol/views/queries/backup.ts';
import { orFail } from '../../features/inputs/or-fail.ts';
import { submitCommand } from '../../loop/core.ts';
import { deployFromBackup } from '../mesh-backup/carry-out.ts';
import type { RestoreChange } from '../mesh-backup/change.ts';
import { restoreScopeOf } from '../mesh-backup/private-routes.ts';
import { applyRestoreOrThrow, planStackRestore, type SavedStack, toRepoRestoreItem } from './definition.ts';
import type { RestoreRun } from './steps.ts';

type RestoredRelease = { items: RepoRestoreItem[]; notes: string[] };

/**
 * True if the restore takes this item back to the backup's version. Logins, the keys of repositories, and
 * files that another stack uses must go on working, so they keep their present content.
 */
function goesBack({ type, name }: RestoreChange, stack: string, { services }: StateBackup): boolean {
  if (type !== 'config' && type !== 'secret') return type === 'service';
  const specs = services.map(({ spec }) => spec);
  if (type === 'secret' && specs.flatMap(backupSecretsOf).includes(name)) return false;
  const others = specs.filter(({ Labels }) => Labels?.[STACK_LABEL] !== stack);
  return !others.flatMap(fileUses).some((use) => use.kind === type && use.name === name);
}

/**
 * Describes the changes of a service as a deploy does. A file counts only if its content is restored,
 * whichever version the backup names.
 */
function withDetail(
  change: RestoreChange,
  spec: ServiceSpec | undefined,
  held: StateBackup,
  wanted: readonly ServiceInBackup[],
  files: readonly RestoreChange[],
): RestoreChange {
  const [present, saved] = [wanted, held.services].map((all) => all.find(({ name }) => name === change.name));
  if (!present || !spec) return change;
  // After a failed deploy, `held` has the earlier release (rule G13), but the wanted one is replaced.
  const isSame = change.action === 'same' && sameValue(present.spec, saved?.spec);
  const texts = listChanges(present.spec, spec).flatMap((one) => {
    if (one.kind !== 'config' && one.kind !== 'secret') return isSame ? [] : one.text;
    const written = files.filter(({ type, action }) => type === one.kind && action === 'update');
    const names = (one.names ?? []).filter((name) => written.some((file) => file.name === name));
    return names.length > 0 ? `${one.kind} ${names.join(', ')}` : [];
  });
  return texts.length > 0 ? { ...change, action: 'update', detail: texts.join('; ') } : change;
}

/** Writes all services in one command, after their files. `removed`: the services that go afterwards. */
export async function restoreRelease(
  { member, routes }: Pick<RestoreRun, 'member' | 'routes'>,
  definition: SavedStack,
  dryRun: boolean,
  removed: string[] = [],
): Promise<RestoredRelease> {
  const { stack, stored } = definition;
  const { data: held } = await routes.call('GET /backup');
  const wanted = member.loop.read(servicesForBackup);
  const changes = (await planStackRestore(routes, definition)).map(
    (change): RestoreChange =>
      change.action === 'newer' && goesBack(change, stack, held)
        ? { ...change, action: 'update', detail: null }
        : change,
  );
  const { services = [], others = [] } = Object.groupBy(changes, ({ type }) =>
    type === 'service' ? 'services' : 'others',
  );
  const specs = services.flatMap(({ action, at }) =>
    action === 'impossible' ? [] : stored.services[at]!.spec,
  );
  orFail(member.loop.read((state) => refuseOpeningRestore(state, specs, restoreScopeOf(stored, removed))));
  orFail(member.loop.read((state) => refuseRevokedGrants(state, specs)));
  const results = await applyRestoreOrThrow(routes, stored, others, dryRun);
  // The deploy does the same, but a plan must tell it too.
  const ruled = member.loop.read((state) =>
    specs.map((spec) => withPresentRules(state, serviceNamed(state, spec.Name), spec)),
  );
  if (!dryRun) await deployFromBackup(routes, stored, specs, removed);
  const ofServices = services.map((one) =>
    withDetail(one, ruled[specs.indexOf(stored.services[one.at]!.spec)]?.spec, held, wanted, others),
  );
  const notes = ruled.flatMap((one) => one.notes);
  return { items: [...results, ...ofServices].map(toRepoRestoreItem), notes };
}

/**
 * Services that were restored from a backup file wait for their data, and must not start on the data of
 * another release. So this restores their release too. Returns null if the stack is not waiting.
 */
export async function restoreReleaseIfWaiting(
  { member, routes, dryRun }: RestoreRun,
  definition: SavedStack,
): Promise<RestoredRelease | null> {
  const { stack, saved, stored } = definition;
  const [exists, lost, hasData] = member.loop.read(
    (state) =>
      [
        stackServices(state, stack).length > 0,
        saved.filter((name) => lostHostName(state, name) !== null),
        volumesForBackup(state).some(({ name, isLost }) => !isLost && saved.includes(name)),
      ] as const,
  );
  if (!exists || lost.length === 0 || hasData) return null;
  orFail(member.loop.read(unfinishedUpgradeFailure));
  // A volume that only the backup's release has would otherwise start empty.
  const added = (stored.volumes ?? []).filter(({ name }) => saved.includes(name) && !lost.includes(name));
  for (const { name: volume, hostName, isShared } of dryRun ? [] : added)
    await submitCommand(member, { command: 'loseVolume', volume, hostName, isShared });
  return restoreRelease({ member, routes }, definition, dryRun);
}
