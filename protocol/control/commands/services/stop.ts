/** Stops and starts services. A stop is a label, so backups hold it and a deploy removes it (rule C50). */

import { serviceVolumes } from '../../../auction/slots/stopped-data.ts';
import type { Failure } from '../../../base/contract/errors.ts';
import type { DeployedService } from '../../../base/contract/results.ts';
import { failure } from '../../../base/failures/errors.ts';
import { isBindPath } from '../../../base/formats/folder.ts';
import { STOPPED_LABEL } from '../../../base/formats/labels.ts';
import { STOP_MODES } from '../../../base/formats/stop.ts';
import type { State } from '../../../base/state.ts';
import { shortList } from '../../../base/text/few-of.ts';
import { hostState, presentHosts, sortedNames } from '../../../membership/verdict/view.ts';
import { changeListFields, stopOrStartChange } from '../../../model/services/changes.ts';
import { findServiceOrStack, isFailure } from '../../../model/services/find.ts';
import {
  isOneOff,
  isStopped,
  latestReleaseId,
  type Service,
  STOPPED_GROUP,
  serviceIdOf,
} from '../../../model/services/read.ts';
import { withSpecLabels } from '../../../model/services/write.ts';
import { copyHostsOf } from '../../../model/volumes/home.ts';
import { servicesUsingVolume, volumeDrivers } from '../../../model/volumes/of-slot.ts';
import { versionsInUse } from '../../../views/queries/fallback-data.ts';
import { applyChange } from '../../change/apply.ts';
import { addNotes } from '../../notes/findings.ts';

/** Finds the named services. Those of `shoal run` are left out, so their commands keep running. */
function chosen(state: State, names: readonly string[]): Service[] | Failure {
  const found = names.map((name) => findServiceOrStack(state, name));
  const services = found.flatMap((one) => (isFailure(one) ? [] : one));
  return found.find(isFailure) ?? [...new Set(services)].filter((one) => !isOneOff(one));
}

/** `remove`: their containers go too, so the next start creates new ones. */
export function stopServices(
  state: State,
  names: readonly string[],
  remove = false,
): DeployedService[] | Failure {
  const services = chosen(state, names);
  if (isFailure(services)) return services;
  const prunable = pruneNotes(state, services);
  const stopped = setStopped(state, names, services, remove ? STOP_MODES.removed : STOP_MODES.kept);
  if (isFailure(stopped)) return stopped;
  const first = stopped[0]?.result;
  addNotes(first, 'running-dependant', dependantNotes(state, services));
  addNotes(first, 'prunable-volume', prunable);
  return stopped;
}

/** Also starts the stopped services that these depend on, for which they would wait. */
export function startServices(state: State, names: readonly string[]): DeployedService[] | Failure {
  const services = chosen(state, names);
  if (isFailure(services)) return services;
  // A pruned service that a deploy could only stop is as good as removed (rule C91).
  const all = new Set(services.filter(({ deferred }) => deferred?.pruned !== 'stopped'));
  if (all.size === 0 && services[0])
    return failure(
      'BAD_REQUEST',
      `${services[0].name} was pruned by a deploy: deploy a file that has it to start it again`,
    );
  for (const { dependsOn } of all)
    for (const { service: name } of dependsOn) {
      const other = state.services.get(serviceIdOf(state.table, name) ?? '');
      if (other && isStopped(other)) all.add(other);
    }
  return setStopped(state, names, [...all], undefined);
}

function setStopped(
  state: State,
  names: readonly string[],
  services: Service[],
  stop: string | undefined,
): DeployedService[] | Failure {
  const isStop = stop !== undefined;
  const isChanged = (service: Service): boolean =>
    stop === STOP_MODES.removed
      ? service.spec.Labels?.[STOPPED_LABEL] !== stop
      : isStopped(service) !== isStop;
  // While a host is away, write the label even if it is unchanged. That host may have accepted the opposite
  // command, which would otherwise win.
  const written = isEverybodyAlive(state) ? services.filter(isChanged) : services;
  const labels = { [STOPPED_LABEL]: stop };
  const applied = applyChange(state, {
    origin: 'label',
    services: written.map((held) => ({ held, spec: withSpecLabels(held.spec, labels), part: 'stop' })),
  });
  if (isFailure(applied)) return applied;
  const wanted = services.map((service): DeployedService => {
    const { id, name, spec } = service;
    const outcome = isChanged(service)
      ? {
          result: 'updated' as const,
          changed: [STOPPED_GROUP],
          ...changeListFields([stopOrStartChange(isStop)]),
        }
      : { result: 'unchanged' as const, changed: [], changes: [] };
    return {
      spec,
      result: { service: name, id, notes: [], release: latestReleaseId(service), ...outcome },
    };
  });
  addNotes(wanted[0]?.result, 'ambiguous-name', namesakeNotes(state, names, services));
  return wanted;
}

const isEverybodyAlive = (state: State): boolean =>
  presentHosts(state).every((host) => hostState(state, host) === 'alive');

const namesakeNotes = ({ services: all }: State, names: readonly string[], services: Service[]): string[] =>
  names
    .filter((name) =>
      [...all.values()].some((one) => one.stack === name && !isOneOff(one) && !services.includes(one)),
    )
    .map((name) => `${name} is the full name of a service: write stack:${name} for the whole stack`);

function dependantNotes({ order, services: all }: State, services: readonly Service[]): string[] {
  const others = services
    .flatMap(({ ownName }) => [...(order.dependants.get(ownName) ?? [])])
    .flatMap((id) => all.get(id) ?? [])
    .filter((one) => !services.includes(one) && !isStopped(one));
  const names = [...new Set(others.map(({ name }) => name))];
  return names.length === 0
    ? []
    : [`these running services depend on a stopped service: ${shortList(names, 5)}`];
}

/**
 * Docker prunes a volume without options once no container has it, and `system prune` removes ended
 * containers first.
 */
function pruneNotes(state: State, services: readonly Service[]): string[] {
  const versions = services.flatMap((one) => [one, ...versionsInUse(state, one)]);
  const made = versions.flatMap(({ spec }) =>
    volumeDrivers(spec).flatMap(([name, how]) => (how ? name : [])),
  );
  const volumes = [...new Set(versions.flatMap((one) => serviceVolumes(state, one)))].filter(
    (name) =>
      !isBindPath(name) &&
      !made.includes(name) &&
      copyHostsOf(state, name).length > 0 &&
      servicesUsingVolume(state, name).every((user) => services.includes(user) || isStopped(user)),
  );
  if (volumes.length === 0) return [];
  const hosts = sortedNames(state, [...new Set(volumes.flatMap((name) => copyHostsOf(state, name)))]);
  return [
    `pruning Docker's volumes on ${shortList(hosts, 5)} could now delete ${shortList(volumes, 5)}: do not prune there until you start the services again`,
  ];
}
