/**
 * The operation that brings a stack back from a scheduled backup. Data comes first, so that no task starts on
 * an empty volume (rule G8).
 */

import { z } from 'zod';
import type { RepoRestoreItem, RestoredStack } from '../../../protocol/base/contract/recover.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { unfinishedUpgradeFailure } from '../../../protocol/control/commands/during-upgrade.ts';
import { backupPausesOf } from '../../../protocol/model/objects/mesh-backup.ts';
import { stackServices } from '../../../protocol/model/services/find.ts';
import { presentRuleNotes } from '../../../protocol/network/domains/access/restored.ts';
import { newerValueWarnings } from '../../../protocol/views/queries/newer-values.ts';
import { ApiError } from '../../base/api-error.ts';
import { appendToError } from '../../between/operations/operation.ts';
import type { LocalApi, RouteRequest } from '../../between/operations/own-routes.ts';
import type { PlannedOperation } from '../../between/operations/registry.ts';
import { validateBody } from '../../features/inputs/body.ts';
import { orFail } from '../../features/inputs/or-fail.ts';
import { refuseOnWorker } from '../../features/inputs/worker.ts';
import type { ApiAnswer } from '../../loop/core.ts';
import { newestDataTime } from '../backups/layout.ts';
import { recordRestorePoint } from '../backups/mesh-settings.ts';
import { restoreScopeOf } from '../mesh-backup/private-routes.ts';
import { withRenamedHosts } from '../mesh-backup/renamed.ts';
import { firstMountedVolume, isBorrowedVolume } from '../mesh-backup/volumes.ts';
import { backupChoiceShape, keptDataNote, lostJobWorkNotes } from './data.ts';
import {
  currentHosts,
  mapSavedSpecs,
  planStackRestore,
  readSavedStack,
  refuseUnencryptedRestore,
  restoreSavedStack,
  specsToCreate,
  stackExpiryNotes,
  withoutPrunedServices,
} from './definition.ts';
import { findStackBackup } from './find.ts';
import { renewBackups } from './given-up.ts';
import { revertStackToBackup } from './overwrite.ts';
import { withPresentProtection } from './protection.ts';
import { stoppedForRehearsal } from './rehearsal.ts';
import { restoreReleaseIfWaiting } from './release.ts';
import { toIsoSecond } from './seconds.ts';
import {
  incompleteRestoreFailure,
  newerDataNotes,
  planRestoreSteps,
  type RestoreRun,
  restoredVolumeItem,
  restoreGoesBack,
  restoreImages,
  restoreVolumes,
  type StackBackup,
  type VolumeBackup,
  type VolumeRestoreStep,
  volumeBackupsOf,
} from './steps.ts';
import type { RestoreContext } from './write.ts';

const restoreBody = backupChoiceShape.extend({
  keepData: z.boolean().default(false),
  resume: z.boolean().default(false),
  overwrite: z.boolean().default(false),
  hosts: z.array(z.string()).default([]),
  dryRun: z.boolean().default(false),
});

type StackWork = RestoreRun & z.infer<typeof restoreBody>;
type Found = StackBackup & Awaited<ReturnType<typeof findStackBackup>>;

export function beginStackRestore(
  member: RestoreContext,
  request: RouteRequest,
  routes: LocalApi,
): PlannedOperation<ApiAnswer<RestoredStack>> {
  const options = validateBody(restoreBody, request.body ?? {});
  const stack = request.params['stack'] ?? '';
  refuseOnWorker(member);
  if (options.overwrite && (options.keepData || options.resume))
    throw new ApiError(
      'BAD_REQUEST',
      'overwrite replaces the data that keepData and resume keep: set only one',
    );
  return {
    title: `${options.dryRun ? 'plan to ' : ''}restore the stack ${stack}`,
    isCancellable: true,
    shortfall: incompleteRestoreFailure,
    async run(report, cancelled) {
      report({ step: `reading the backups of ${stack}` });
      const found = await findStackBackup(member, stack, { ...options, asks: true }, cancelled).catch(
        (error) => {
          throw cancelled.aborted ? appendToError(error, `${stack} is unchanged`) : error;
        },
      );
      const definition = readSavedStack(found.manifest, found.borrowedAt);
      definition.stored = withRenamedHosts(definition.stored, options.hosts, await currentHosts(routes));
      if (
        member.loop.read(backupPausesOf).some(({ answersAt }) => answersAt !== null) &&
        definition.stored.mesh !== member.identity.mesh
      )
        definition.stored = stoppedForRehearsal(definition.stored);
      const others = member.loop.read(({ services }) =>
        [...services.values()].flatMap((one) => (one.stack === stack ? [] : one.spec)),
      );
      const specs = [...definition.stored.services.map(({ spec }) => spec), ...others];
      // A saved volume that no service mounts was written by the version before a failed update (rule G13).
      const isUnmounted = (name: string): boolean => !specs.some((spec) => firstMountedVolume(spec, [name]));
      definition.saved = definition.saved.filter(
        (name) => isUnmounted(name) || !isBorrowedVolume(definition.stored, name, others),
      );
      const work = { ...options, member, routes, report, cancelled };
      return { data: await restore(work, { ...found, definition }) };
    },
  };
}

async function restore(work: StackWork, backup: Found): Promise<RestoredStack> {
  const { member, dryRun, report } = work;
  const { definition, manifest } = backup;
  const { stack, stored, saved } = definition;
  refuseUnencryptedRestore(member, definition);
  const supplies = volumeBackupsOf(backup, stored.volumes).filter(({ name }) => saved.includes(name));
  const exists = member.loop.read((state) => stackServices(state, stack).length > 0);
  if (work.overwrite) refuseMixed(backup);
  if (!dryRun) report({ message: `the backup is from ${toIsoSecond(newestDataTime(manifest))}` });
  const way = work.overwrite && exists ? revertStackToBackup : completeStack;
  const { steps, items, notes, services } = await way(work, backup, supplies);
  if (!dryRun && (work.overwrite || !exists))
    await recordRestorePoint(member, `stack:${stack}`, Math.floor(manifest.at));
  if (!dryRun) await renewBackups(member, namesOf(steps, 'fill'), restoreGoesBack(work), report);
  const isForeign = work.resume && stored.mesh !== member.identity.mesh;
  return {
    stack,
    at: toIsoSecond(manifest.at),
    dataAt: toIsoSecond(newestDataTime(manifest)),
    items: [
      ...steps.map((step) => restoredVolumeItem(member, step, isForeign)),
      ...items.map((item) => withLender(item, backup)),
    ],
    notes: [
      ...backup.notes,
      ...notes,
      ...notesOf(work, backup, steps),
      ...services.flatMap(({ result }) => result.notes ?? []),
    ],
    services,
  };
}

/** A release fits only the data of its own backup, so a person must choose one (rule G12). */
function refuseMixed({ earlier = [], lackingAt, manifest, definition: { stack, saved } }: Found): void {
  const command = (at: number): string =>
    `\`${shoalCommand('restore', stack, '--at', toIsoSecond(at), '--overwrite')}\``;
  if (lackingAt !== undefined)
    throw new ApiError(
      'BAD_REQUEST',
      `the newest backup of ${stack} is superseded, and an earlier one lacks a volume that is in use: ${command(manifest.at)} brings the replaced data back, and ${command(lackingAt)} goes back to the release without that volume`,
    );
  const own = earlier.filter(({ name }) => saved.includes(name));
  if (own.length === 0) return;
  const names = own.map(({ name }) => name).join(', ');
  const oldest = Math.min(...own.map(({ at }) => at));
  if (own.some(({ wasAbsent }) => wasAbsent))
    throw new ApiError(
      'BAD_REQUEST',
      `this backup of ${stack} lacks ${names}, whose earlier data may not fit its release: ${command(oldest)} takes the whole stack back that far, and \`shoal volume restore\` restores a single volume`,
    );
  throw new ApiError(
    'BAD_REQUEST',
    `no backup is the latest for all of ${stack}, since only ${names} went back in time: ${command(oldest)} takes the other volumes back that far too, ${command(manifest.at)} brings the replaced data back, and \`shoal volume restore\` restores a single volume`,
  );
}

/** Brings back what the mesh lacks. */
async function completeStack(work: StackWork, backup: Found, supplies: VolumeBackup[]) {
  const { member, routes, dryRun, cancelled } = work;
  const { definition: whole, manifest } = backup;
  const wanted = work.resume ? member.loop.read((state) => withoutPrunedServices(state, whole)) : whole;
  const present = member.loop.read((state) => stackServices(state, whole.stack)).map(({ spec }) => spec);
  const definition = mapSavedSpecs(wanted, (spec) => withPresentProtection(spec, present, present));
  const changes = await planStackRestore(routes, definition);
  // During an upgrade, only data can be restored.
  if (changes.some(({ type, action }) => type !== 'volume' && (action === 'create' || action === 'update')))
    orFail(member.loop.read(unfinishedUpgradeFailure));
  const specs = specsToCreate(definition.stored, changes);
  const steps = await planRestoreSteps(work, specs, supplies, restoreScopeOf(definition.stored));
  if (!work.keepData && !work.resume) refuseKept(member, definition.stack, steps);
  const moments = steps.flatMap(({ action, saved }) => (action === 'fill' ? saved.takenAt : []));
  const notes = lostJobWorkNotes(
    member,
    namesOf(steps, 'fill'),
    Math.min(newestDataTime(manifest), ...moments),
  );
  const older = steps.flatMap(({ action, name, saved }) =>
    action === 'fill' ? { volume: name, since: saved.takenAt } : [],
  );
  notes.push(...member.loop.read((state) => newerValueWarnings(state, older)));
  const filled: string[] = [];
  try {
    const images = await restoreImages(work, backup);
    const replaced = await restoreReleaseIfWaiting(work, whole);
    notes.push(...(replaced?.notes ?? []));
    if (dryRun && !replaced) notes.push(...member.loop.read((state) => presentRuleNotes(state, specs)));
    if (!dryRun) await restoreVolumes(work, steps, filled);
    cancelled.throwIfAborted();
    const added = present.filter(({ Name }) => definition.stored.services.every(({ name }) => name !== Name));
    const otherUsers = added.filter((spec) => firstMountedVolume(spec, filled));
    const { items, services } = await restoreSavedStack(routes, definition, dryRun, otherUsers);
    return { steps, items: [...images, ...(replaced?.items ?? items)], notes, services };
  } catch (error) {
    if (filled.length === 0) throw error;
    const at = backup.earlier?.some(({ wasAbsent }) => !wasAbsent) ? 'latest' : toIsoSecond(manifest.at);
    const flags = `${work.resume || work.overwrite ? '' : '--keep-data '}--at ${at}`;
    throw appendToError(
      error,
      `${filled.join(', ')} restored completely: to continue, repeat the command with ${flags}`,
    );
  }
}

const namesOf = (steps: readonly VolumeRestoreStep[], wanted: VolumeRestoreStep['action']): string[] =>
  steps.flatMap(({ action, name }) => (action === wanted ? name : []));

function refuseKept(member: RestoreContext, stack: string, steps: readonly VolumeRestoreStep[]): void {
  const kept = steps.flatMap((step) => (step.action === 'keep' ? keptDataNote(member, step.name, step) : []));
  if (kept.length === 0) return;
  throw new ApiError(
    'BAD_REQUEST',
    `${kept.join(', and ')}: add --keep-data to restore only the rest, or replace the data with \`${shoalCommand('restore', stack, '--overwrite')}\``,
  );
}

/** Explains a volume that is in the backup, and yet was not restored from it. */
function withLender(item: RepoRestoreItem, { manifest }: Found): RepoRestoreItem {
  if (item.type !== 'volume' || !manifest.volumes.some(({ name }) => name === item.name)) return item;
  const why = `it is an external volume of ${manifest.name}`;
  const advice = `restore the stack that writes it, or run \`${shoalCommand('volume', 'restore', item.name, '--at', 'latest')}\``;
  return { ...item, detail: item.result === 'missing' ? `${why}: ${advice}` : why };
}

function notesOf(
  work: RestoreRun,
  { definition, foreign }: Found,
  steps: readonly VolumeRestoreStep[],
): string[] {
  const { stack, stored } = definition;
  const { member } = work;
  const notes = newerDataNotes(work, definition, steps);
  const [filled, kept] = [namesOf(steps, 'fill'), namesOf(steps, 'keep')];
  if (filled.length > 0 && kept.length > 0)
    notes.push(
      `the restored data of ${filled.join(', ')} may not match the current data of ${kept.join(', ')}: --overwrite restores all volumes from one backup`,
    );
  if (stored.mesh !== member.identity.mesh)
    notes.push(
      `${stack} keeps its schedules, and this mesh now backs it up too: if the old mesh still runs the stack, use a different backup address in one of the two meshes`,
    );
  notes.push(...member.loop.read((state) => stackExpiryNotes(state, definition, filled)));
  if (foreign)
    notes.push(
      `another mesh has made earlier backups of ${stack}: --at ${toIsoSecond(foreign.at)} chooses the latest of those`,
    );
  return notes;
}
