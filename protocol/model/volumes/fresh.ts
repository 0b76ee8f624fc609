/** Distinguishes a volume that a command will create from one that may have data already (rules A8, A9). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { failure } from '../../base/failures/errors.ts';
import { EXTERNAL_VOLUMES_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { hostState } from '../../membership/verdict/view.ts';
import { copiesOf, volumeHome } from './home.ts';
import { knownVolumeNames } from './known.ts';
import { isVolumeOfSource, replicaVolumeName, volumeDrivers } from './of-slot.ts';
import type { VolumeFindings } from './search.ts';

/**
 * Lists the volumes of all replicas that the records know with data, or with a host that is to create them.
 */
export const recordedVolumes = (state: State, source: string): string[] =>
  knownVolumeNames(state).filter(
    (name) =>
      isVolumeOfSource(source, name) &&
      (volumeHome(state, name) !== null || copiesOf(state, name).length > 0),
  );

/** Lists the volumes that hosts have although no record says so (rule D3). */
export const unrecordedVolumesFound = (findings: VolumeFindings | undefined): string[] =>
  Object.entries(findings?.found ?? {}).flatMap(([name, hosts]) => (hosts.length > 0 ? name : []));

/**
 * True if a live host has not answered the search. A failed host gets no task, so its silence does no harm.
 */
export const isSearchIncomplete = (state: State, findings: VolumeFindings | undefined): boolean =>
  Object.keys(findings?.found ?? {}).length > 0 &&
  findings?.silent.some((host) => hostState(state, host) === 'alive') === true;

/**
 * True if no host and no record has the volume. False if no search has looked for it, as for a global
 * service.
 */
export const isNewVolume = (state: State, findings: VolumeFindings | undefined, source: string): boolean =>
  Object.hasOwn(findings?.found ?? {}, replicaVolumeName(source, 1)) &&
  !isSearchIncomplete(state, findings) &&
  !unrecordedVolumesFound(findings).some((name) => isVolumeOfSource(source, name)) &&
  recordedVolumes(state, source).length === 0;

/** Lists the service's named volumes, except external ones and those with a driver or driver options. */
export const plainNamedVolumesOf = (spec: ServiceSpec): string[] =>
  volumeDrivers(spec).flatMap(([name, made]) =>
    made || spec.Labels?.[EXTERNAL_VOLUMES_LABEL]?.split(',').includes(name) ? [] : name,
  );

export const VOLUME_SEARCH_FAILURE = failure(
  'UNREACHABLE',
  'a host did not report in time whether it already has the new volumes: try again',
);
