/** Gives services the versions of their configs and secrets, and removes such files. */

import type { DeployResult } from '../contract/api.ts';
import type { Failure } from '../contract/errors.ts';
import type { FileKind } from '../contract/files.ts';
import type { ServiceSpec } from '../contract/spec.ts';
import { happened } from '../events.ts';
import { type Use, usesOf, withVersions } from '../files/uses.ts';
import type { Command } from '../input.ts';
import { newestOf, readVersion, versions } from '../objects/files/versions.ts';
import { FILE_TYPES } from '../objects/index.ts';
import { remove } from '../objects/store.ts';
import { isOneOff } from '../placement/one-off.ts';
import { fileInfo } from '../queries/files.ts';
import { changesOf } from '../services/changes.ts';
import { notFound } from '../services/find.ts';
import { GROUPS, isJob, type Service } from '../services/read.ts';
import { writeChanges } from '../services/write.ts';
import { failure } from '../shared/errors.ts';
import { hint } from '../shared/nearest.ts';
import type { State } from '../state.ts';
import { restartAfterDeploy } from './followers.ts';
import { keyOf, type Prepared, prepareFiles } from './new-files.ts';
import { amendRelease } from './release.ts';

/**
 * Returns the specification with a version id for each config and secret: the new version if the command
 * brings one, else the version that the client names, else the newest. A restored service may wait for a
 * secret that its backup does not contain.
 */
export function chooseVersions(
  { table }: State,
  spec: ServiceSpec,
  ids: Prepared['ids'],
  isRestore: boolean,
): ServiceSpec | Failure {
  const choose = (use: Use): string => {
    const named = readVersion(table, use.id);
    const held =
      named?.kind === use.kind && named.name === use.name ? named : newestOf(table, use.kind, use.name);
    return ids.get(keyOf(use)) ?? held?.id ?? '';
  };
  const chosen = withVersions(spec, choose);
  const missing = usesOf(chosen).find(({ id }) => id === '');
  if (!missing || isRestore) return chosen;
  const { kind, name } = missing;
  const known = versions(table).filter((version) => version.kind === kind);
  const near = hint(name, new Set(known.map((version) => version.name)));
  return failure(
    'BAD_SPEC',
    `service ${spec.Name}: no such ${kind}: ${name}${near || `; \`shoal ${kind} set ${name} FILE\` makes it`}`,
  );
}

/** Returns why a service cannot roll back to this specification, or null. */
export function refuseLostFiles({ table }: State, spec: ServiceSpec): Failure | null {
  const lost = usesOf(spec).find(({ id }) => !readVersion(table, id));
  return lost
    ? failure('BAD_REQUEST', `${spec.Name}: the ${lost.kind} ${lost.name} of that version is no longer kept`)
    : null;
}

type CommandOf<C extends Command['command']> = Extract<Command, { command: C }>;

/** Stores one file. All services that use it get the new version, one task after the other. */
export function setFile(state: State, { file, stack }: CommandOf<'setFile'>): unknown | Failure {
  const prepared = prepareFiles(state, [file], stack);
  if ('code' in prepared) return prepared;
  const before = newestOf(state.table, file.kind, file.name);
  prepared.write();
  const { ends } = FILE_TYPES[file.kind];
  if (ends) remove(state, ends, file.name);
  const id = prepared.ids.get(keyOf(file)) ?? '';
  if (id !== before?.id) tellFile(state, file, before ? 'updated' : 'created');
  const updated: DeployResult[] = [];
  for (const service of state.services.values()) {
    if (isOneOff(service) || keepsFiles(state, service)) continue;
    const { changed, changes } = giveVersions(state, service, (use) =>
      keyOf(use) === keyOf(file) ? id : use.id,
    );
    if (changed.length > 0)
      updated.push({ service: service.name, id: service.id, result: 'updated', changed, changes, notes: [] });
  }
  const version = readVersion(state.table, id);
  return version
    ? { ...fileInfo(state, version), updated: restartAfterDeploy(state, updated) }
    : failure('INTERNAL', 'not stored');
}

/** Changes the present release if it has such a file, and otherwise the release that waits (rule C27). */
function giveVersions(
  state: State,
  service: Service,
  choose: (use: Use) => string,
): { changed: string[]; changes: string[] } {
  const spec = withVersions(service.spec, choose);
  const changes = changesOf(service.spec, spec);
  if (changes.length > 0)
    return { changes, changed: writeChanges(state, service.id, { ...spec, Name: service.ownName }) };
  const waiting = service.next?.spec;
  if (!waiting || usesOf(waiting).every((use) => choose(use) === use.id)) return { changed: [], changes };
  const amended = withVersions(waiting, choose);
  amendRelease(state, service, amended);
  return { changed: [GROUPS.task], changes: changesOf(waiting, amended) };
}

/** A job that has its files runs only once, and must not begin again because a password has changed. A scheduled job needs the new one. */
const keepsFiles = ({ table }: State, { spec, schedule }: Service): boolean =>
  isJob(spec) && !schedule && usesOf(spec).every(({ id }) => readVersion(table, id) !== undefined);

/** Removes all versions of a file, unless a service uses it. */
export function removeFile(
  state: State,
  { kind, name }: CommandOf<'removeFile'>,
): { removed: string } | Failure {
  const newest = newestOf(state.table, kind, name);
  if (!newest) return notFound(kind, name, namesOf(state, kind));
  const { services } = fileInfo(state, newest);
  if (services.length > 0)
    return failure(
      'BUSY',
      `${services.join(', ')} uses ${kind} ${name}: remove the service first, or deploy it without`,
    );
  remove(state, FILE_TYPES[kind], name);
  tellFile(state, newest, 'removed');
  return { removed: name };
}

export function tellFile(
  state: State,
  { kind, name }: Pick<Use, 'kind' | 'name'>,
  what: 'created' | 'updated' | 'removed',
): void {
  if (kind === 'config' || kind === 'secret')
    happened(state, { kind: `${kind}.${what}`, detail: name, host: null, by: state.self });
}

const namesOf = ({ table }: State, kind: FileKind): Set<string> =>
  new Set(versions(table).flatMap((version) => (version.kind === kind ? version.name : [])));
