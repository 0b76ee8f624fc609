/** Makes the changes of a restore, by the same requests that operators send. */

import type { DeployResult, Envelope } from '../../../protocol/base/contract/api.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { lostAdvice } from '../../../protocol/base/words/lost-advice.ts';
import { routesUnder } from '../../../protocol/network/domains/access/names.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import type { OwnRoutes } from '../../between/operations/own-routes.ts';
import { type Change, protectedDomain } from './change.ts';
import { availabilityIn, labelsToSet } from './difference.ts';
import { HELD_BACK, isSetting, restoreEncryption } from './encryption.ts';
import type { StoredBackup } from './request.ts';
import { type SavedVolume, savedVolumes, volumeOf, withSharers } from './volumes.ts';

export type Result = Change & { error: string | null };
type Kept = Envelope<unknown>['kept'];

/** Deploys these services of a backup in one command. */
export const deployStored = (routes: OwnRoutes, stored: StoredBackup, services: ServiceSpec[]) => {
  const names = services.map(({ Name }) => Name);
  const successors = stored.services.flatMap(({ name, succeeds }) =>
    succeeds && [name, ...succeeds].some((one) => names.includes(one)) ? [[name, succeeds] as const] : [],
  );
  const succeeds = successors.length > 0 && { succeeds: Object.fromEntries(successors) };
  const digests = stored.services.flatMap(({ spec: { Name }, refused }) =>
    refused && names.includes(Name) ? [[Name, refused] as const] : [],
  );
  const refused = digests.length > 0 && { refused: Object.fromEntries(digests) };
  const kept = stored.services.flatMap(({ spec: { Name }, keptDefaults }) =>
    keptDefaults && names.includes(Name) ? [[Name, keptDefaults] as const] : [],
  );
  const keptDefaults = kept.length > 0 ? Object.fromEntries(kept) : undefined;
  const ends = stored.services.flatMap(({ spec: { Name }, succeededAt }) =>
    succeededAt !== undefined && names.includes(Name) ? [[Name, succeededAt] as const] : [],
  );
  const successes = ends.length > 0 && { succeededAt: Object.fromEntries(ends) };
  return routes.call('POST /deploy', {
    body: { services, exact: true, keptDefaults, ...succeeds, ...refused, ...successes },
  });
};

/** Finds a warning of the guards among the notes, such as that a port is taken. */
const warningIn = (results: readonly DeployResult[]): string | undefined =>
  results.flatMap(({ findings = [] }) => findings).find(({ level }) => level === 'warning')?.text;

const restoreHost = async (routes: OwnRoutes, { hosts }: StoredBackup, { at, host = '' }: Change) => {
  const stored = hosts[at]!;
  const params = { host };
  const answer = await routes.call('POST /hosts/:host/labels', { params, body: labelsToSet(stored) });
  const availability = availabilityIn(stored);
  if (availability === null) return answer;
  return routes.call('POST /hosts/:host/availability', { params, body: { availability } });
};

const restoreFile = async (
  routes: OwnRoutes,
  { files = [] }: StoredBackup,
  { at, action, differs }: Change,
) => {
  const { kind, name, stack, content, labels = {} } = files[at]!;
  const label = () =>
    routes.call('POST /files/:kind/:name/labels', { params: { kind, name }, body: { labels } });
  if (action === 'update' && !differs.includes('content')) return label();
  const answer = await routes.call('POST /files', { body: { kind, name, stack, ...content } });
  return differs.includes('labels') || (action === 'create' && Object.keys(labels).length > 0)
    ? label()
    : answer;
};

const restoreNetwork = (routes: OwnRoutes, { networks = [] }: StoredBackup, { at }: Change) =>
  routes.call('POST /networks', { body: networks[at]! });

const restoreObject = (routes: OwnRoutes, { objects = [] }: StoredBackup, change: Change) => {
  const { type, name: saved, content } = objects[change.at]!;
  const name = protectedDomain(change) ?? saved;
  return routes.call('POST /objects', { body: { type, name, content: content ?? '' } });
};

const restorerOf = ({ type }: Change) => {
  if (type === 'host') return restoreHost;
  if (type === 'object') return restoreObject;
  return type === 'network' ? restoreNetwork : restoreFile;
};

/** Finds a domain of these services that would be open, since its rule could not be attached. */
const unprotectedDomain = (results: readonly Result[], specs: readonly ServiceSpec[]): string | undefined =>
  results
    .filter(({ error, action }) => error !== null || action === 'impossible')
    .flatMap((result) => protectedDomain(result) ?? [])
    .find((domain) => specs.some((spec) => routesUnder(domain, spec).length > 0));

/** Records which host has the volume's files, or that none has them. A dry run asks too, since only the hosts know. */
async function restoreVolume(
  routes: OwnRoutes,
  { name: volume, hostName, isShared, isGlobal = false, at, hostnames }: SavedVolume & { at: string },
  change: Change,
  dryRun: boolean,
): Promise<{ change: Change; kept?: Kept }> {
  const { host, action } = change;
  const params = { volume };
  if (action === 'update') {
    if (dryRun) return { change };
    const body = { host: host ?? '', isShared, force: true };
    return { change, kept: (await routes.call('POST /volumes/:volume/use', { params, body })).kept };
  }
  const body = {
    hostName,
    at,
    dryRun,
    ...(hostnames && { hostnames }),
    ...(isGlobal ? { isGlobal } : { isShared }),
    ...(host && { host }),
  };
  const { data, kept } = await routes.call('POST /volumes/:volume/locate', { params, body });
  if (data === 'found') return { change, kept };
  if (data === 'settled') return { change: { ...change, action: 'same' } };
  const detail = `the tasks that use this volume are waiting for its files: ${lostAdvice(volume, isGlobal)}`;
  return { change: { ...change, action: 'impossible', detail }, kept };
}

/**
 * Restores one item after the other and records its error, so that a refused service does not stop the others. `begin` is called
 * before each change, and ends the restore if it throws.
 */
export async function carryOut(
  routes: OwnRoutes,
  stored: StoredBackup,
  changes: readonly Change[],
  dryRun: boolean,
  begin: (change: Change) => void,
): Promise<{ results: Result[]; kept: Kept }> {
  const results: Result[] = [];
  const volumes = savedVolumes(stored);
  let kept: Kept;
  /** volumes whose state could not be recorded, with the reason */
  const failed = new Map<string, string>();
  const run = async (change: Change): Promise<Result> => {
    if (change.type === 'volume') {
      const done = await restoreVolume(routes, { ...volumes[change.at]!, at: stored.at }, change, dryRun);
      kept = done.kept ?? kept;
      return { ...done.change, error: null };
    }
    if (isSetting(change)) {
      kept = (await restoreEncryption(routes, stored, change, dryRun)) ?? kept;
      return { ...change, error: null };
    }
    if (change.type === 'service') {
      if (results.some((one) => isSetting(one) && one.error !== null)) return { ...change, error: HELD_BACK };
      const specs = withSharers(stored, change.at, changes);
      const open = unprotectedDomain(results, specs);
      if (open)
        return { ...change, error: `the access rule of ${open} was not restored: fix that error first` };
      const [missing] = specs.flatMap((spec) => volumeOf(spec, failed.keys()) ?? []);
      if (missing !== undefined)
        return { ...change, error: `its data was not restored: ${failed.get(missing)}` };
      if (dryRun) return { ...change, error: null };
      const answer = await deployStored(routes, stored, specs);
      kept = answer.kept ?? kept;
      return { ...change, detail: warningIn(answer.data) ?? change.detail, error: null };
    }
    if (!dryRun) kept = (await restorerOf(change)(routes, stored, change)).kept ?? kept;
    return { ...change, error: null };
  };
  for (const change of changes) {
    if (change.action !== 'create' && change.action !== 'update') {
      results.push({ ...change, error: null });
      continue;
    }
    begin(change);
    try {
      results.push(await run(change));
    } catch (error) {
      if (change.type === 'volume') failed.set(change.name, firstLineOf(error));
      results.push({ ...change, error: firstLineOf(error) });
    }
  }
  return { results, kept };
}
