/**
 * Setting a config or secret by command does not run a job again. The job gets the new content with its next
 * version (rule D11).
 */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { httpCheckOf } from '../../base/formats/check.ts';
import type { State } from '../../base/state.ts';
import { hlcOfStamp } from '../../base/time.ts';
import { type FileUse, fileUses, withFileVersions } from '../../model/files/uses.ts';
import { type FileVersion, fileVersionsOf, newestFileVersion } from '../../model/objects/files/versions.ts';
import { isOneOff, portsOf, type Service } from '../../model/services/read.ts';
import { type ClaimBody, hasWon } from '../../rows/records/claim.ts';
import { wantedVersionClaims } from '../slots/rollout-rows.ts';
import { specifiedSlots } from '../slots/slots.ts';
import { isDeployJob } from './former-runs.ts';

/**
 * True if the task has ended the way a job does. A migration may be a plain service with `restart: "no"`. A
 * crashed server with that policy differs by having a port or a health check.
 */
export function isEndOfJob(spec: ServiceSpec, { finished, exitCode }: ClaimBody): boolean {
  const mayServe =
    portsOf(spec).length > 0 ||
    (spec.TaskTemplate.ContainerSpec.Healthcheck ?? httpCheckOf(spec)) !== undefined;
  return finished && (exitCode === 0 || !mayServe);
}

/**
 * True for a job that keeps its configs and secrets, since it has ended or is in its first try. A job that
 * waits or keeps failing may need the new content.
 */
export function jobKeepsOldConfigs(state: State, service: Service): boolean {
  if (service.schedule) return false;
  const slots = specifiedSlots(state, service).map((slot) => wantedVersionClaims(state, service, slot));
  if (isDeployJob(state, service))
    return slots.flat().some(({ body }) => body.finished || (hasWon(body) && !body.attempts));
  return (
    slots.length > 0 && slots.every((claims) => claims.some(({ body }) => isEndOfJob(service.spec, body)))
  );
}

/** True if the service may lack content that a command has set. */
export const mayHaveOldConfigs = (state: State, service: Service): boolean =>
  isDeployJob(state, service) || jobKeepsOldConfigs(state, service);

/** Returns the newest version of a file that a server among `peers` has. */
function servedVersion(
  state: State,
  { kind, name }: FileUse,
  peers: readonly Service[],
): FileVersion | undefined {
  const servers = peers.filter((one) => !isOneOff(one) && !mayHaveOldConfigs(state, one));
  const used = new Set(servers.flatMap((one) => fileUses(one.spec)).map(({ id }) => id));
  return fileVersionsOf(state.table, kind, name).find(({ id }) => used.has(id));
}

/**
 * Updates `spec` to the configs and secrets that commands have set since, unless the long-running services
 * among `peers` were rolled back from those versions.
 */
export function withCurrentConfigs(state: State, spec: ServiceSpec, peers: readonly Service[]): ServiceSpec {
  return withFileVersions(spec, (use) => {
    const { kind, name, id } = use;
    const current = servedVersion(state, use, peers) ?? newestFileVersion(state.table, kind, name);
    return current?.stack === null && (id === '' || hlcOfStamp(current.id) > hlcOfStamp(id))
      ? current.id
      : id;
  });
}

/**
 * Returns `wanted` with the config and secret versions that the next run of the stored service `held` needs.
 * The spec of a long-running service is unchanged. Without `wanted`, the run follows a restore. It then uses
 * the versions of the stack's long-running services, which may have been rolled back without the job.
 */
export function specForNextRun(state: State, held: Service, wanted?: ServiceSpec): ServiceSpec {
  const spec = wanted ?? held.spec;
  if (fileUses(spec).length === 0 || !mayHaveOldConfigs(state, held)) return spec;
  const peers = [...state.services.values()].filter(({ stack }) => stack === held.stack);
  const next = withCurrentConfigs(state, spec, peers);
  return wanted ? next : withFileVersions(next, (use) => servedVersion(state, use, peers)?.id ?? use.id);
}
