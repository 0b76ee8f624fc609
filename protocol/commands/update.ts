/** Changes one service, and rolls its containers back to an earlier version. */

import type { DeployResult } from '../contract/api.ts';
import type { Failure } from '../contract/errors.ts';
import type { ContainerTemplate, ServiceChange, ServiceSpec, TaskTemplate } from '../contract/spec.ts';
import { replicaNotes } from '../data/volumes/replicas.ts';
import { silenceNotes } from '../data/volumes/search.ts';
import { bypassOf } from '../domains/access/guards.ts';
import { happened } from '../events.ts';
import type { Command } from '../input.ts';
import { changesOf } from '../services/changes.ts';
import { checkImage, checkStored } from '../services/check.ts';
import { findService, isFailure } from '../services/find.ts';
import { historyOf, previousVersion, versionNumbered, withMade } from '../services/history.ts';
import { NEXT_GROUP } from '../services/next-release.ts';
import { isGlobal, type Service, scaledTo } from '../services/read.ts';
import { scheduleFault } from '../services/schedule.ts';
import { specSizeFault, writeChanges, writePin } from '../services/write.ts';
import { failure } from '../shared/errors.ts';
import { BUILT_ID_LABEL } from '../shared/labels.ts';
import type { State } from '../state.ts';
import { swapNotes } from './empty-start.ts';
import { refuseLostFiles } from './files.ts';
import { settleTag } from './pin.ts';
import { refuseProcessors, storePlatforms } from './platforms.ts';
import { DROPPED, dropRelease } from './release.ts';

export function updateService(
  state: State,
  { service: name, change, tags = {}, platforms, volumes }: Extract<Command, { command: 'update' }>,
): DeployResult | Failure {
  const service = findService(state, name);
  if (isFailure(service)) return service;
  const refusal =
    staleRefusal(service, change.version) ?? (change.replicas === undefined ? null : scalingRefusal(service));
  if (refusal) return refusal;
  const spec = changedSpec(service.spec, change);
  const fault = change.image === undefined ? null : checkImage(spec);
  if (fault) return failure('BAD_SPEC', fault);
  const notes = [...silenceNotes(state, spec, volumes), ...replicaNotes(state, service.spec, spec)];
  if (change.image === undefined) return withNotes(write(state, service, spec), notes);
  const settled = settleTag(state, service, spec, tags);
  const wanted = { ...settled, held: service };
  const result = refuseProcessors(state, [wanted], platforms) ?? write(state, service, settled.spec);
  if (isFailure(result)) return result;
  notes.push(...storePlatforms(state, service.id, wanted, platforms));
  if (settled.pin !== null) writePin(state, service.id, settled.pin);
  return withNotes(result, settled.note === null ? notes : [settled.note, ...notes]);
}

const withNotes = (result: DeployResult | Failure, notes: string[]): DeployResult | Failure =>
  isFailure(result) ? result : { ...result, notes };

/** Refuses a change by a client that has read another version than the present one (rule R4). */
export const staleRefusal = ({ name, version }: Service, read: number | undefined): Failure | null =>
  read === undefined || read === version
    ? null
    : failure(
        'STALE_VERSION',
        `${name} is no longer at version ${read}, it is ${version} now: read it again, then change it`,
      );

export const scalingRefusal = (service: Service): Failure | null =>
  isGlobal(service.spec)
    ? failure('BAD_REQUEST', `${service.name} runs once on every host (mode global): it cannot be scaled`)
    : null;

/**
 * Returns a service to the version before its last change, or to version `to` of its history. A second rollback undoes the
 * first one, which is then the last change.
 */
export function rollbackService(
  state: State,
  { service: name, to, version }: Extract<Command, { command: 'rollback' }>,
): DeployResult | Failure {
  const service = findService(state, name);
  if (isFailure(service)) return service;
  const stale = staleRefusal(service, version);
  if (stale) return stale;
  // The last change is the release that still waits.
  if (to === undefined && dropRelease(state, service))
    return {
      service: service.name,
      id: service.id,
      result: 'updated',
      changed: [NEXT_GROUP],
      changes: [DROPPED],
    };
  const made =
    to === undefined ? previousVersion(state.table, service.id) : versionNumbered(state, service.id, to);
  if (!made) return failure('BAD_REQUEST', `${service.name} has no ${missing(state, service, to)}`);
  const spec = withMade(service.spec, made);
  const result = refuseLostFiles(state, spec) ?? write(state, service, spec);
  if (isFailure(result) || result.result === 'unchanged') return result;
  const about = { service: service.name, serviceId: service.id, host: null, by: state.self };
  happened(state, { kind: 'service.rolled-back', ...about, cause: result.changes?.join(', ') || null });
  return { ...result, notes: [...(result.notes ?? []), ...swapNotes(state, service.spec, spec)] };
}

function missing(state: State, { id }: Service, to: number | undefined): string {
  if (to === undefined)
    return 'earlier version: its image and container settings have not changed since it was created';
  const numbers = historyOf(state, id).map(({ number }) => number);
  return `version ${to}: its history has ${numbers.join(', ')}`;
}

function write(state: State, service: Service, spec: ServiceSpec): DeployResult | Failure {
  const checked = checkStored({ ...spec, Name: service.ownName });
  if ('why' in checked) return failure('BAD_SPEC', checked.why);
  const misfit = scheduleFault(state.calendar, spec) ?? specSizeFault(state, spec) ?? bypassOf(spec);
  if (misfit) return failure('BAD_SPEC', misfit);
  const changes = changesOf(service.spec, spec);
  const changed = writeChanges(state, service.id, spec);
  const result = changed.length > 0 ? 'updated' : 'unchanged';
  return { service: service.name, id: service.id, result, changed, changes, notes: [] };
}

function changedSpec(spec: ServiceSpec, change: ServiceChange): ServiceSpec {
  const { TaskTemplate: task } = spec;
  const container = { ...task.ContainerSpec };
  if (change.image !== undefined) Object.assign(container, withImage(container, change.image));
  const env = changedEnv(container.Env ?? [], change);
  if (env.length > 0) container.Env = env;
  else delete container.Env;
  const template: TaskTemplate = { ...task, ContainerSpec: container };
  if (change.force) template.ForceUpdate = (task.ForceUpdate ?? 0) + 1;
  const Mode = change.replicas === undefined ? spec.Mode : scaledTo(spec, change.replicas);
  return { ...spec, TaskTemplate: template, ...(Mode === undefined ? {} : { Mode }) };
}

/** Sets the image, and drops the label of a built image: a new image comes from a registry. */
function withImage({ Image, Labels }: ContainerTemplate, image: string): Partial<ContainerTemplate> {
  const { [BUILT_ID_LABEL]: _built, ...labels } = Labels ?? {};
  return image === Image || !Labels ? { Image: image } : { Image: image, Labels: labels };
}

const nameOf = (variable: string): string => variable.split('=', 1)[0] ?? '';

function changedEnv(env: string[], { envAdd = [], envRemove = [] }: ServiceChange): string[] {
  const added = new Map(envAdd.map((variable) => [nameOf(variable), variable]));
  const kept = env
    .filter((variable) => !envRemove.includes(nameOf(variable)))
    .map((variable) => added.get(nameOf(variable)) ?? variable);
  const names = new Set(kept.map(nameOf));
  return [...kept, ...[...added].filter(([name]) => !names.has(name)).map(([, variable]) => variable)];
}
