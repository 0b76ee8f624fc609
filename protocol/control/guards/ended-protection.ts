/**
 * Finds a change that ends or weakens a standby, a failover, a backup or an access rule. A file from before
 * that protection does so without anybody meaning it.
 */

import { standbySettingsOf } from '../../auction/standby/sets.ts';
import type { BackupRetention, BackupSettings } from '../../base/contract/backups.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { failure } from '../../base/failures/errors.ts';
import { accessRuleOf } from '../../base/formats/access.ts';
import { describeRetention } from '../../base/formats/backups.ts';
import type { State } from '../../base/state.ts';
import { meshBackupOf } from '../../model/objects/mesh-backup.ts';
import { backupSettingsOf } from '../../model/services/backups.ts';
import { isOneOff } from '../../model/services/read.ts';
import { allAnonymousVolumes, excludedNameOf } from '../../model/volumes/anonymous.ts';
import { volumeSources } from '../../model/volumes/of-slot.ts';
import { mayHaveData } from '../../model/volumes/removed-folders.ts';
import { hasDomainRule, nonRedirectRoutes } from '../../network/domains/access/names.ts';
import { protectsPath } from '../../network/domains/access/sites.ts';
import { backupPlanName, backupPlans } from '../../views/backups/plans.ts';
import {
  type Change,
  type ChangeGuard,
  type ChangeStep,
  specsAfterChange,
  unprefixedFaultsPerService,
} from './change.ts';

export const endedProtectionGuard: ChangeGuard = (state, change) => {
  const before = [...change.services.flatMap(({ held }) => held ?? []), ...(change.removed ?? [])];
  const specs = before.map(({ spec }) => spec);
  const ofData = new Set([...standbyLosses(state, change, specs), ...backupLosses(state, change, specs)]);
  return [
    ...[...ofData].map((text) => failure('BAD_SPEC', text)),
    ...unprefixedFaultsPerService(change, (step) => accessLoss(state, step)),
  ];
};

/** A volume gets the most that any of its services asks for. Null: none of them mounts it. */
function standbyOf(specs: readonly ServiceSpec[], source: string) {
  const users = specs.filter((spec) => !isOneOff({ spec }) && volumeSources(spec).includes(source));
  if (users.length === 0) return null;
  const asked = users.flatMap((spec) => [...standbySettingsOf(spec).values()]);
  return {
    copies: Math.max(0, ...asked.map(({ copies }) => copies)),
    isAuto: asked.some(({ isAuto }) => isAuto),
    isFenced: asked.some(({ isFenced }) => isFenced),
  };
}

/** A volume that loses its mount has a question of its own, and `--prune` names the end of a service. */
function standbyLosses(state: State, change: Change, changed: readonly ServiceSpec[]): string[] {
  const asking = changed.filter((spec) => standbySettingsOf(spec).size > 0);
  if (asking.length === 0) return [];
  const present = [...state.services.values()].map(({ spec }) => spec);
  const future = specsAfterChange(state, change);
  return asking.flatMap((spec) =>
    volumeSources(spec).flatMap((source) => {
      const [before, after] = [standbyOf(present, source), standbyOf(future, source)];
      if (!before || !after || !mayHaveData(state, spec, source)) return [];
      if (after.copies === 0) return `${source} would lose its standby, and that copy would be deleted`;
      const losses = [
        after.copies < before.copies && `keep only ${after.copies} of its ${before.copies} standby copies`,
        before.isAuto && !after.isAuto && 'no longer fail over by itself',
        before.isFenced && after.isAuto && !after.isFenced && 'no longer be fenced against two writers',
      ];
      return losses.flatMap((loss) => (loss ? `${source} would ${loss}` : []));
    }),
  );
}

function backupLosses(state: State, change: Change, changed: readonly ServiceSpec[]): string[] {
  const steps = change.services.map(({ spec }) => spec);
  const names = [...changed, ...steps].flatMap((spec) =>
    backupSettingsOf(spec).map((one) => backupPlanName(spec, one)),
  );
  if (names.length === 0) return [];
  const future = specsAfterChange(state, change);
  const mounted = future.flatMap(volumeSources);
  const plans = backupPlans(state).filter(({ name }) => names.includes(name));
  return plans.flatMap(({ name, settings, members }) => {
    const settingsIn = (specs: readonly ServiceSpec[]): BackupSettings[] =>
      specs.flatMap((spec) => backupSettingsOf(spec).filter((one) => backupPlanName(spec, one) === name));
    if (settingsIn(future).length === 0) {
      if (settings.volume !== undefined && !mounted.includes(settings.volume)) return [];
      const end = meshBackupOf(state) ? 'have a backup of its own' : 'be backed up';
      return `${name} would no longer ${end}. Its repository is kept`;
    }
    // A volume that is new has never been in the backup.
    const saved = changed.flatMap((spec) =>
      volumeSources(spec).filter((one) => mayHaveData(state, spec, one)),
    );
    const anonymous = allAnonymousVolumes(state).filter(({ isWritten, isFormer }) => isWritten && !isFormer);
    const kept = [
      ...saved.filter((source) => mounted.includes(source)),
      ...anonymous.map(({ volume }) => excludedNameOf(state, volume)),
    ];
    const before = [settings, ...members.map((one) => one.settings)];
    return settingsIn(steps).flatMap((after) => [
      ...(after.exclude ?? [])
        .filter((source) => kept.includes(source) && !settings.exclude?.includes(source))
        .map((source) => `the backups of ${name} would leave out ${source}`),
      ...(before.some((one) => one.beforeRelease) && !after.beforeRelease
        ? [`${name} would no longer be backed up before a release`]
        : []),
      ...(after.keep && after.to === settings.to && keepsLess(settings.keep, after.keep)
        ? [`${name} would keep only ${describeRetention(after.keep)}, and its other backups would be deleted`]
        : []),
    ]);
  });
}

/** Without rules, all backups are kept. */
function keepsLess(before: BackupRetention | undefined, after: BackupRetention): boolean {
  const rules = Object.entries(before ?? {}) as [keyof BackupRetention, number | undefined][];
  if (Object.keys(after).length === 0) return false;
  return rules.length === 0 || rules.some(([rule, count = 0]) => (after[rule] ?? 0) < count);
}

/** A file that merely lacks the rule is refused. This one says `public`, or leaves more paths open. */
function accessLoss(state: State, { held, spec }: ChangeStep): string | null {
  const [before, after] = [held && accessRuleOf(held.spec), accessRuleOf(spec)];
  if (!before || nonRedirectRoutes(spec).every(({ name }) => hasDomainRule(state, name))) return null;
  if (!after) return `${spec.Name} would lose the access rule ${before.rule}, and answer everybody`;
  const opened = [...after.except, ...(before.only ?? ['/'])].filter(
    (path) => protectsPath(before, path) && !protectsPath(after, path),
  );
  if (opened.length === 0) return null;
  return `${spec.Name} would answer ${[...new Set(opened)].join(', ')} for everybody, without the access rule ${before.rule}`;
}
