/** Keeps the deploys and the compose file of a stack, for as long as it has services (rule C51). */

import type { Failure } from '../../../base/contract/errors.ts';
import type { DeployResult } from '../../../base/contract/results.ts';
import { accessRuleText } from '../../../base/formats/access.ts';
import { BUILD_CHECKSUM_LABEL } from '../../../base/formats/labels.ts';
import { restrictedUser } from '../../../base/formats/rights.ts';
import { IMAGE_LABEL } from '../../../base/formats/spec.ts';
import type { Command } from '../../../base/input.ts';
import { hashText } from '../../../base/random.ts';
import type { State } from '../../../base/state.ts';
import { elideMiddle } from '../../../base/text/shorten.ts';
import { hostName } from '../../../membership/verdict/view.ts';
import { deleteObject, loadObject, saveObject } from '../../../model/objects/store.ts';
import { backedUpReleasesType } from '../../../model/objects/types/backed-up-releases.ts';
import { type StoredDeploy, stackDeploysType } from '../../../model/objects/types/stack-deploys.ts';
import { composeFileType } from '../../../model/objects/types/stack-file.ts';
import { type ContainerSetup, listChanges } from '../../../model/services/changes.ts';
import { findStack, isFailure } from '../../../model/services/find.ts';
import { isOnlyForceUpdate, latestVersionNumber, withSetup } from '../../../model/services/history.ts';
import { isPlainObject } from '../../../model/services/parts.ts';
import { hostPortsOf, portsOf, readService, type Service } from '../../../model/services/read.ts';
import {
  releaseSettings,
  replacedReleaseSettings,
  withReleaseSettings,
} from '../../../model/services/release-settings.ts';
import { withSpecLabels } from '../../../model/services/write.ts';
import { failedServiceIds } from '../../../views/problems/deploys-to-undo.ts';
import {
  deployKeptContainers,
  deploysOfLastComposeFile,
  deploysSinceFailure,
} from '../../../views/queries/last-tries.ts';
import { stackComposeFile, stackServices } from '../../../views/queries/stacks.ts';

const KEPT = 10;

const onlyStarts = ({ result, changeList = [] }: DeployResult): boolean =>
  result === 'unchanged' || (changeList.length === 1 && changeList[0]?.kind === 'started');

/**
 * Call this before a command. Returns the function that records it afterwards, if it is the deploy of a
 * stack.
 */
export function prepareDeployRecord(state: State, command: Command): (answer: unknown) => void {
  if (command.command !== 'deploy' || command.stack === null || command.exact) return () => undefined;
  const { stack, plannedAt, caller = null } = command;
  const former = new Map(
    stackServices(state, stack).map((held) => [
      held.id,
      { held, number: latestVersionNumber(state, held.id) },
    ]),
  );
  const failed = failedServiceIds(
    state,
    deploysSinceFailure(loadObject(state, stackDeploysType, stack) ?? []),
  );
  return (answer) => {
    const services = (answer as DeployResult[]).flatMap((one) => entryOf(state, one, former.get(one.id)));
    // A deploy that only starts the stack must not hide the one before from a rollback.
    if ((answer as DeployResult[]).every(onlyStarts)) return;
    const before = former.size > 0 ? (loadObject(state, stackDeploysType, stack) ?? []) : [];
    const about = { at: Math.floor(state.wall), by: hostName(state, state.self), caller, plannedAt };
    const sum = sumOf(state, answer as DeployResult[]);
    const isRepair = services.some(({ id }) => failed.includes(id)) || undefined;
    const all = [
      ...before,
      { number: (before.at(-1)?.number ?? 0) + 1, ...about, sum, isRepair, undone: undefined, services },
    ].slice(-KEPT);
    putDeploys(state, stack, all);
  };
}

/**
 * Only the deploys that can be rolled back keep the earlier settings. A full row loses its oldest deploys.
 */
function putDeploys(state: State, stack: string, deploys: readonly StoredDeploy[]): void {
  const brief = deploys.map((one) => ({
    ...one,
    services: one.services.map((entry) => ({ ...entry, earlier: undefined })),
  }));
  const series = deploysSinceFailure(deploys);
  const whole = deploys.map((one, at) =>
    one.sum === deploys.at(-1)?.sum || series.includes(one) ? one : brief[at]!,
  );
  for (const all of [whole, brief])
    for (const at of all.keys())
      if (saveObject(state, stackDeploysType, stack, all.slice(at)) === null) return;
  deleteObject(state, stackDeploysType, stack);
}

/**
 * Returns a checksum that is equal for deploys that ask for the same containers, including image digests and
 * file versions.
 */
function sumOf({ table }: State, results: readonly DeployResult[]): string {
  const made = results.flatMap(({ id }) => {
    const service = readService(table, id);
    const spec = service && (service.next?.spec ?? service.spec);
    return spec ? [[id, { ...spec.TaskTemplate, ForceUpdate: undefined }, hostPortsOf(spec)]] : [];
  });
  return hashOf(made);
}

/**
 * Returns a checksum of the service's settings, including those that a rollback does not restore. The label
 * with the image's name is left out, since it may keep the later value.
 */
function settingsSum({ table }: State, held: Service): string {
  const service = readService(table, held.id) ?? held;
  const spec = service.next?.spec ?? service.spec;
  const TaskTemplate = { ...spec.TaskTemplate, ForceUpdate: undefined };
  const Labels = { ...spec.Labels, [IMAGE_LABEL]: undefined };
  return hashOf([TaskTemplate, Labels, spec.Mode, portsOf(spec)]);
}

function hashOf(made: unknown): string {
  const inOrder = (_: string, value: unknown): unknown =>
    isPlainObject(value)
      ? Object.entries(value)
          .filter(([, one]) => one !== undefined)
          .sort(([a], [b]) => (a < b ? -1 : 1))
      : value;
  return hashText(JSON.stringify(made, inOrder), 16);
}

const madeBy = (spec: Service['spec']): ContainerSetup => ({
  task: spec.TaskTemplate,
  hostPorts: hostPortsOf(spec),
});
const inBrief = (changes: readonly string[]): string[] =>
  changes.slice(0, 12).map((one) => elideMiddle(one, 200));

function entryOf(
  state: State,
  { id, service, result, changes = [] }: DeployResult,
  former: { held: Service; number: number } | undefined,
): StoredDeploy['services'] {
  if (result === 'unchanged') return [];
  const entry = {
    id,
    service,
    result,
    changes: inBrief(changes),
    rest: [],
    restKinds: undefined,
    versions: undefined,
    earlier: undefined,
  };
  const after = readService(state.table, id);
  if (!former || !after) return [entry];
  const { held, number } = former;
  const wanted = after.next?.spec ?? after.spec;
  const isRenewed = !isOnlyForceUpdate(madeBy(held.spec), madeBy(wanted));
  // These labels describe the image, and are no changes of their own.
  const { Labels } = withSpecLabels(wanted, {
    [IMAGE_LABEL]: held.spec.Labels?.[IMAGE_LABEL],
    [BUILD_CHECKSUM_LABEL]: held.spec.Labels?.[BUILD_CHECKSUM_LABEL],
  });
  const others = listChanges(held.spec, { ...wanted, Labels, TaskTemplate: held.spec.TaskTemplate });
  const versions = [number, after.next?.spec ? number + 1 : latestVersionNumber(state, id)];
  const rest = inBrief(others.map(({ text }) => text));
  const restKinds = others.slice(0, rest.length).map(({ kind }) => kind);
  const returned = withReleaseSettings(withSetup(wanted, madeBy(held.spec)), releaseSettings(held.spec));
  const kept = listChanges(held.spec, returned).filter(({ kind }) => kind !== 'started');
  const earlier = {
    settings: replacedReleaseSettings(held.spec, wanted),
    accessRule: accessRuleText(held.spec),
    wasBack: held.back !== undefined,
    kept: inBrief(kept.map(({ text }) => text)),
  };
  return [{ ...entry, rest, restKinds, earlier, versions: isRenewed ? versions : undefined }];
}

/** Returns a checksum that is equal for all attempts to deploy the last file. */
function lastSum(state: State, stack: string): string | undefined {
  const [first] = deploysOfLastComposeFile(state, stack);
  return first && deployKeptContainers(first) ? `${first.sum}.${first.number}` : first?.sum;
}

/** Lists the failed deploys that the last file was to repair. */
function repairedDeploys(state: State, stack: string): StoredDeploy[] {
  const series = deploysSinceFailure(loadObject(state, stackDeploysType, stack) ?? []);
  return series.slice(0, -deploysOfLastComposeFile(state, stack).length);
}

/**
 * Keeps the file of the deploy before as well, if both fit into one row. All tries of one file count as one
 * deploy, and a failed file is skipped.
 */
function putFile(state: State, stack: string, text: string, deployer: string | undefined) {
  const members = stackServices(state, stack);
  const file = {
    text,
    deployer,
    stamp: state.meta.hlc,
    services: members.map(({ name }) => name),
    sum: lastSum(state, stack),
    sums: members.map((one) => settingsSum(state, one)),
    former: undefined,
    differing: undefined,
  };
  const held = loadObject(state, composeFileType, stack);
  const isSkipped =
    held?.sum === file.sum || repairedDeploys(state, stack).some(({ sum }) => sum === held?.sum);
  const before = isSkipped ? held?.former : held;
  const former = before ? { ...before, former: undefined, differing: undefined } : undefined;
  const fault = saveObject(state, composeFileType, stack, { ...file, former });
  return fault && saveObject(state, composeFileType, stack, file);
}

/**
 * Call this after a rollback of the stack, with the versions that it leaves. `firstDeploy`: it has taken back
 * a series.
 */
export function recordStackRollback(
  state: State,
  stack: string,
  undone: Record<string, number>,
  firstDeploy = Infinity,
): void {
  const stored = loadObject(state, stackDeploysType, stack) ?? [];
  const deploys = stored.map((one) =>
    one.number >= firstDeploy ? { ...one, undone: one.undone ?? {} } : one,
  );
  const last = deploys.at(-1);
  restoreFormerFile(state, stack);
  if (last) putDeploys(state, stack, deploys.with(-1, { ...last, undone: { ...last.undone, ...undone } }));
}

/** Brings back the previous compose file, unless the deploy that was rolled back has stored no file. */
function restoreFormerFile(state: State, stack: string): void {
  const held = loadObject(state, composeFileType, stack);
  if (!held?.former || held.sum !== lastSum(state, stack)) return;
  const { services, sums } = held.former;
  const differing = stackServices(state, stack)
    .filter((one) => settingsSum(state, one) !== sums?.[services.indexOf(one.name)])
    .map(({ name }) => name);
  saveObject(state, composeFileType, stack, {
    ...held.former,
    stamp: state.meta.hlc,
    former: undefined,
    differing,
  });
}

export function storeComposeFile(
  state: State,
  { stack, text, user }: Extract<Command, { command: 'storeStackFile' }>,
): { notes: string[] } | Failure {
  const found = findStack(state, stack);
  if (isFailure(found)) return found;
  const held = stackComposeFile(state, stack);
  if (held.text === text && held.changed.length === 0) return { notes: [] };
  const fault = text !== null && putFile(state, stack, text, restrictedUser(user)?.name);
  if (text === null || fault) deleteObject(state, composeFileType, stack);
  const most = Math.floor(state.config.tunables.maxBodyBytes / 1024);
  return {
    notes: fault ? [`\`shoal stack config\` cannot show this file, since it is larger than ${most} KB`] : [],
  };
}

/** Removes the records of the stacks that lose their last service. */
export function removeStackRecords(state: State, removed: readonly Service[]): void {
  for (const stack of new Set(removed.flatMap((one) => one.stack ?? [])))
    if (stackServices(state, stack).every((one) => removed.includes(one)))
      for (const type of [stackDeploysType, composeFileType, backedUpReleasesType])
        deleteObject(state, type, stack);
}
