/** The versions of a service with their differences, and what a return to each would do. */

import { isAnyJob } from '../../auction/jobs/former-runs.ts';
import { takesNoRequests } from '../../auction/slots/no-requests.ts';
import { desiredSlots, specifiedSlots } from '../../auction/slots/slots.ts';
import type { ServiceVersionInfo, SpecDifference, UpdateStrategy } from '../../base/contract/results.ts';
import type { Right } from '../../base/contract/rights.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { BUILT_IMAGE_ID_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { isoText } from '../../base/time.ts';
import { hostName } from '../../membership/verdict/view.ts';
import type { ContainerSetup } from '../../model/services/changes.ts';
import { describeContainerChanges, describeSpecChanges } from '../../model/services/changes.ts';
import { differencesOfNames, specDifferences } from '../../model/services/differences.ts';
import type { Service } from '../../model/services/read.ts';
import { withReleaseSettings } from '../../model/services/release-settings.ts';
import { serviceVersions } from '../../model/services/releases/numbers.ts';
import type { Release } from '../../model/services/releases/record.ts';
import { specOfVersion, withSetup } from '../../model/services/releases/setup.ts';
import { isSameVersion, versionsOf } from '../../model/services/releases/versions.ts';
import { rollbackTarget } from '../../model/services/releases/way-back.ts';
import { updatePolicyOf } from '../../model/services/update-policy.ts';
import { anonymousVolumesOf } from '../../model/volumes/anonymous.ts';
import { mayHoldOldCode, outlivesUpdate } from '../../model/volumes/inherited.ts';
import { volumeSources } from '../../model/volumes/of-slot.ts';
import { needsHostPort, replacementOf, usesHostNetOrDevice } from '../../model/volumes/replacement.ts';
import { shipmentOf } from './deploys.ts';
import { sourcesGainedBy } from './fallback-data.ts';
import { dataHiddenBy, hiddenWritesText } from './hidden-writes.ts';
import { updateOutcome } from './update-outcome.ts';

/** Lists the versions, newest first. One without an author is left out if the service has returned to it. */
export function serviceHistory(state: State, service: Service): ServiceVersionInfo[] {
  // A plain rollback only drops a release that still waits.
  const target = service.next?.spec ? undefined : rollbackTarget(service)?.number;
  const versions = versionsOf(service.releases);
  const current = versions.at(-1)!;
  const shown = versions.flatMap((version, at): ServiceVersionInfo[] => {
    const info = versionInfo(state, version, versions.slice(0, at));
    if (version === current)
      return [{ ...info, current: true, updateFailure: updateOutcome(state, service).updateFailure }];
    if (isSameVersion(version, current) && !version.deploy) return [];
    const loss = lossOfRollback(state, service, withSetup(service.spec, version));
    return [{ ...info, isRollbackTarget: version.number === target || undefined, ...loss }];
  });
  return shown.reverse();
}

function versionInfo(state: State, version: Release, earlier: readonly Release[]): ServiceVersionInfo {
  const { number, at, by, byHost, task, failed, deploy, undo } = version;
  const before = earlier.at(-1);
  const builtId = task.ContainerSpec.Labels?.[BUILT_IMAGE_ID_LABEL];
  const changes =
    before?.spec && version.spec
      ? describeSpecChanges(before.spec, specOfVersion(before.spec, version))
      : before && describeContainerChanges(before, version);
  return {
    number,
    at: at === null ? null : isoText(at),
    by: undo ? null : byHost ? hostName(state, byHost) : by || null,
    caller: deploy?.caller,
    image: task.ContainerSpec.Image,
    ...(builtId !== undefined && { builtId }),
    changes: changes ?? [],
    current: false,
    ...(failed !== undefined && { failed }),
    updateFailure: failed === undefined ? version.updateFailure : undefined,
    returnsTo: earlier.findLast((one) => isSameVersion(one, version))?.number,
    ...(!undo && shipmentOf([version])),
  };
}

function lossOfRollback(state: State, service: Service, spec: ServiceSpec): Partial<ServiceVersionInfo> {
  const loses = hiddenWritesText(state, dataHiddenBy(state, service, spec));
  if (!loses) return {};
  return sourcesGainedBy(state, service, spec).length > 0 ? { loses, switchesVolume: true } : { loses };
}

export function detailedHistory(state: State, service: Service, right: Right): ServiceVersionInfo[] {
  const versions = serviceVersions(state, service.id);
  const compare = (before: ServiceSpec | undefined, after: ServiceSpec): SpecDifference[] =>
    right === 'read'
      ? differencesOfNames(before, after)
      : specDifferences(before, after, { hidesVariables: right !== 'admin' });
  return serviceHistory(state, service).map((info) => {
    const at = versions.findIndex(({ number }) => number === info.number);
    const [before, made] = [versions[at - 1], versions[at]!];
    const spec = info.current
      ? service.spec
      : withReleaseSettings(withSetup(service.spec, made), made.settings);
    const then = { ...service, spec, isRollback: !info.current };
    const details = {
      differences: compare(before && specOfMade(before), specOfMade(made)),
      fromNow: compare(service.spec, spec),
      replacement: replacementInfo(state, then),
    };
    return { ...info, details };
  });
}

const specOfMade = ({ task, hostPorts, shared = [] }: ContainerSetup): ServiceSpec => ({
  Name: '',
  TaskTemplate: task,
  Ports: [...shared, ...hostPorts],
});

export function replacementInfo(state: State, service: Service): UpdateStrategy {
  const anonymous = specifiedSlots(state, service).flatMap((slot) =>
    anonymousVolumesOf(state, slot).filter(({ isFormer }) => !isFormer),
  );
  const { parallelism, delayMs, onFailure } = updatePolicyOf(service);
  const handsOver = anonymous.some((one) => outlivesUpdate(service, one));
  const isKept = handsOver && !anonymous.some((one) => mayHoldOldCode(service.spec, one));
  return {
    stopsFirst: whyStopsFirst(state, service, handsOver),
    parallelism: Number.isFinite(parallelism) ? parallelism : null,
    delayMs,
    onFailure: service.isRollback ? onFailure : (service.spec.UpdateConfig?.FailureAction ?? 'rollback'),
    volumes: [...new Set(volumeSources(service.spec))],
    unnamed: anonymous.length > 0 ? (isKept ? 'kept' : 'empty') : null,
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
