/** The versions of a service with their differences, and what a return to each would do. */

import { isAnyJob } from '../../auction/jobs/former-runs.ts';
import { takesNoRequests } from '../../auction/slots/no-requests.ts';
import { desiredSlots } from '../../auction/slots/slots.ts';
import type { ServiceVersionInfo, SpecDifference, UpdateStrategy } from '../../base/contract/results.ts';
import type { Right } from '../../base/contract/rights.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import type { ContainerSetup } from '../../model/services/changes.ts';
import { specDifferences } from '../../model/services/differences.ts';
import { serviceVersions, withSetup } from '../../model/services/history.ts';
import { rollbackTarget } from '../../model/services/last-working.ts';
import type { Service } from '../../model/services/read.ts';
import { withReleaseSettings } from '../../model/services/release-settings.ts';
import { updatePolicyOf } from '../../model/services/update-policy.ts';
import { historyOf } from '../../model/services/version-list.ts';
import { anonymousVolumesOf, asksAndCanStartFirst } from '../../model/volumes/anonymous.ts';
import { volumeSources } from '../../model/volumes/of-slot.ts';
import { needsHostPort, replacementOf, usesHostNetOrDevice } from '../../model/volumes/replacement.ts';
import { sourcesGainedBy, sourcesHiddenBy } from './fallback-data.ts';
import { hiddenWritesText } from './hidden-writes.ts';
import { updateOutcome } from './update-outcome.ts';

export function serviceHistory(state: State, service: Service): ServiceVersionInfo[] {
  const { updateFailure } = updateOutcome(state, service);
  // A plain rollback only drops a release that still waits.
  const target = service.next?.spec ? undefined : rollbackTarget(state, service)?.number;
  const versions = serviceVersions(state, service.id);
  return historyOf(state, service.id).map((info) => {
    if (info.current) return { ...info, updateFailure };
    const version = versions.find(({ number }) => number === info.number)!;
    const loss = lossOfRollback(state, service, withSetup(service.spec, version));
    return { ...info, isRollbackTarget: info.number === target || undefined, ...loss };
  });
}

function lossOfRollback(state: State, service: Service, spec: ServiceSpec): Partial<ServiceVersionInfo> {
  const loses = hiddenWritesText(state, sourcesHiddenBy(state, service, spec));
  if (!loses) return {};
  return sourcesGainedBy(state, service, spec).length > 0 ? { loses, switchesVolume: true } : { loses };
}

export function detailedHistory(state: State, service: Service, right: Right): ServiceVersionInfo[] {
  const versions = serviceVersions(state, service.id);
  // Only an admin gets the values of environment variables (rule A5).
  const compare = (before: ServiceSpec | undefined, after: ServiceSpec): SpecDifference[] =>
    specDifferences(before, after, { hidesVariables: right !== 'admin' });
  const hasAnonymous = desiredSlots(state, service).some((slot) =>
    anonymousVolumesOf(state, slot).some(({ isFormer }) => !isFormer),
  );
  return serviceHistory(state, service).map((info) => {
    const at = versions.findIndex(({ number }) => number === info.number);
    const [before, made] = [versions[at - 1], versions[at]!];
    const spec = info.current
      ? service.spec
      : withReleaseSettings(withSetup(service.spec, made), made.settings);
    // `RollbackConfig` applies when a service returns to the equivalent of a former generation.
    const then = { ...service, spec, alike: info.current ? [] : [service.generation] };
    const details = {
      differences: compare(before && specOfMade(before), specOfMade(made)),
      fromNow: compare(service.spec, spec),
      replacement: replacementInfo(state, then, hasAnonymous),
    };
    return { ...info, details };
  });
}

const specOfMade = ({ task, hostPorts, shared = [] }: ContainerSetup): ServiceSpec => ({
  Name: '',
  TaskTemplate: task,
  Ports: [...shared, ...hostPorts],
});

function replacementInfo(state: State, service: Service, hasAnonymous: boolean): UpdateStrategy {
  const { parallelism, delayMs, onFailure } = updatePolicyOf(service);
  const handsOver = hasAnonymous && !asksAndCanStartFirst(service);
  return {
    stopsFirst: whyStopsFirst(state, service, handsOver),
    parallelism: Number.isFinite(parallelism) ? parallelism : null,
    delayMs,
    onFailure,
    volumes: [...new Set(volumeSources(service.spec))],
    unnamed: hasAnonymous ? (handsOver ? 'kept' : 'empty') : null,
  };
}

function whyStopsFirst(state: State, service: Service, handsOver: boolean): UpdateStrategy['stopsFirst'] {
  const reasons: UpdateStrategy['stopsFirst'] = [];
  if (replacementOf(service, handsOver).needsData) reasons.push('data');
  if (isAnyJob(state, service)) reasons.push('job');
  else if (updatePolicyOf(service).asksToStopFirst) reasons.push('order');
  if (usesHostNetOrDevice(service)) reasons.push('host');
  if (needsHostPort(service)) reasons.push('port');
  const hasNoRequests = desiredSlots(state, service).some((slot) => takesNoRequests(state, service, slot));
  if (reasons.length === 0 && hasNoRequests) reasons.push('no-requests');
  return reasons;
}
