/** The part of a stack's rollback that puts removed services in the place of their successors (rule C94). */

import type { DeployResult } from '../../../base/contract/results.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import type { StackRollbackPlan } from '../../../base/contract/stacks.ts';
import { accessRuleText } from '../../../base/formats/access.ts';
import { STOPPED_LABEL } from '../../../base/formats/labels.ts';
import { routeKey } from '../../../base/formats/route.ts';
import type { State } from '../../../base/state.ts';
import { type FileUse, withFileVersions } from '../../../model/files/uses.ts';
import { declaringStack, newestFileVersion } from '../../../model/objects/files/versions.ts';
import type { StoredDeploy } from '../../../model/objects/types/stack-deploys.ts';
import { isFailure, serviceNamed } from '../../../model/services/find.ts';
import { REVIVED_GROUP } from '../../../model/services/predecessors.ts';
import { portsBypassingRule, withoutIngressPorts } from '../../../model/services/published.ts';
import type { Service } from '../../../model/services/read.ts';
import { routedPorts, routesOf } from '../../../model/services/routes.ts';
import { withSpecLabels, writeGroup } from '../../../model/services/write.ts';
import { allWrittenSourcesOf } from '../../../model/volumes/of-slot.ts';
import { currentGeneration } from '../../../rows/records/generation.ts';
import { putsDataAtRisk } from '../../../views/problems/deploys-to-undo.ts';
import { isTaskHindered } from '../../../views/problems/late.ts';
import {
  claimsOf,
  hasAnonymousVolumes,
  hasFailedEarly,
  renamesToUndo,
  sourcesHiddenByRename,
  type UndoneRename,
} from '../../../views/problems/undone-renames.ts';
import { serviceTasks } from '../../../views/queries/tasks.ts';
import { copyAccessRule } from '../../change/labels.ts';
import type { ChangeStep } from '../../guards/change.ts';
import { checkChange } from '../../guards/index.ts';
import { withEffectiveAccessRule } from './access-rules.ts';

export interface RenameRollback {
  renames: UndoneRename[];
  /** creates the old services, in the order of `renames` */
  services: ChangeStep[];
  removed: Service[];
  /** why the old services cannot return, although they are kept */
  refusal?: string;
}

/**
 * Finds the successor whose access rule is meant for the old service. One that only has the same image may be
 * another site, so those that serve its domains or write its data come first.
 */
function lockedSuccessor({ spec, successors }: UndoneRename): Service | undefined {
  const sharing = (parts: (one: ServiceSpec) => string[]): Service[] =>
    successors.filter((one) => parts(one.spec).some((part) => parts(spec).includes(part)));
  const serving = sharing((one) => routesOf(one).map(routeKey));
  const writing = sharing(allWrittenSourcesOf);
  const closest = [serving.filter((one) => writing.includes(one)), [...serving, ...writing]];
  // A rule of its own never gives way to that of another site.
  const others = accessRuleText(spec) === undefined ? successors : [];
  const heirs = closest.find((some) => some.length > 0) ?? others;
  return heirs.find((one) => accessRuleText(one.spec) !== undefined);
}

/** A successor's access rule stays, so a port that would bypass it does not return. */
function returningSpec(rename: UndoneRename): ServiceSpec {
  const { spec } = rename;
  const started = withSpecLabels(spec, { [STOPPED_LABEL]: undefined });
  const locked = lockedSuccessor(rename);
  const ports = routedPorts(spec);
  if (!locked || ports.length === 0) return started;
  const guarded = withEffectiveAccessRule(undefined, copyAccessRule(locked.spec, started), false);
  return withoutIngressPorts(guarded, portsBypassingRule(guarded, ports));
}

/** As in any rollback, an external secret keeps its present value, since an earlier one may be revoked. */
function fileVersionOnReturn({ table }: State, { kind, name, id }: FileUse): string {
  if (kind !== 'secret' || declaringStack(table, kind, name) !== undefined) return id;
  return newestFileVersion(table, kind, name)?.id ?? id;
}

/** `others`: the services that the rollback changes too. A refusal must not block their rollback. */
export function planRenameRollback(state: State, stack: string, others: ChangeStep[]): RenameRollback {
  const renames = renamesToUndo(state, stack);
  const services = renames.map((one) => ({
    held: undefined,
    spec: withFileVersions(returningSpec(one), (use) => fileVersionOnReturn(state, use)),
  }));
  const removed = [...new Set(renames.flatMap(({ successors }) => successors))];
  if (renames.length === 0) return { renames, services, removed };
  const staying = others.filter(({ held }) => removed.every((one) => one !== held));
  const checked = checkChange(state, { origin: 'rollback', services: [...staying, ...services], removed });
  if (isFailure(checked)) return { renames: [], services: [], removed: [], refusal: checked.message };
  return { renames, services, removed };
}

/** False if the service is only about to start, or waits until the old container has stopped. */
function isStuck(state: State, service: Service): boolean {
  if (claimsOf(state, service).some(({ body }) => body.reason?.kind === 'other-writer')) return false;
  const tasks = serviceTasks(state, service);
  return service.next !== undefined || tasks.some((task) => isTaskHindered(state, service, task));
}

function mayLoseWrites(state: State, successor: Service, old: ServiceSpec): boolean {
  if (hasFailedEarly(state, successor)) return false;
  return hasAnonymousVolumes(state, successor) || putsDataAtRisk(state, successor, old);
}

export function describeRenameRollback(state: State, { renames, removed }: RenameRollback) {
  const returns = renames.map(({ spec, successors }): StackRollbackPlan['returns'][number] => {
    const replaces = successors.map(({ name }) => name);
    const changes = [`created again in place of ${replaces.join(', ')}`];
    return { service: spec.Name, to: null, changes, replaces };
  });
  const atRisk = renames.filter(
    ({ spec, successors, isOutdated }) =>
      isOutdated || successors.some((one) => mayLoseWrites(state, one, spec)),
  );
  // Only the command that has watched a successor can know that it has never served from its own volumes.
  const asked = renames.filter((one) => atRisk.includes(one) || sourcesHiddenByRename(state, one).length > 0);
  const goesBack = (one: Service): boolean =>
    hasFailedEarly(state, one) && isStuck(state, one) && one.spec.UpdateConfig?.FailureAction !== 'continue';
  // As in an update, nothing goes back by itself to a version that was stopped.
  const hasRun = renames.every(({ spec }) => spec.Labels?.[STOPPED_LABEL] === undefined);
  return {
    returns,
    asks: asked.map(({ spec }) => spec.Name),
    hidden: renames.flatMap((one) => sourcesHiddenByRename(state, one)),
    isDue: hasRun && atRisk.length === 0 && removed.some(goesBack),
  };
}

/** True if these deploys have removed a service that existed before them, and that does not return. */
export function leavesServiceRemoved(
  state: State,
  undoing: RenameRollback,
  deploys: StoredDeploy[],
): boolean {
  const changes = deploys.flatMap(({ services }) => services);
  return changes.some(
    ({ id, service, result }) =>
      result === 'removed' &&
      !changes.some((one) => one.id === id && one.result === 'created') &&
      !serviceNamed(state, service) &&
      undoing.services.every(({ spec }) => spec.Name !== service),
  );
}

/** `results` are those of the rollback, which has created the old services. */
export function restoreKeptGroups(state: State, { renames }: RenameRollback, results: DeployResult[]): void {
  for (const { spec, groups } of renames) {
    const { id } = results.find(({ service }) => service === spec.Name)!;
    for (const [group, value] of Object.entries(groups)) writeGroup(state, id, group, value);
    writeGroup(state, id, REVIVED_GROUP, currentGeneration(state.table, id));
  }
}
