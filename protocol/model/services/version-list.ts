/** Lists and numbers the versions of a service as the API shows them. */

import type { ServiceVersionInfo } from '../../base/contract/api.ts';
import { BUILT_IMAGE_ID_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { isoText } from '../../base/time.ts';
import type { Generation } from '../../rows/records/generation.ts';
import { type ContainerSetup, describeContainerChanges } from './changes.ts';
import { serviceVersions, wantedSetupMatcher } from './history.ts';

/** The number under which `historyOf` lists the version of each generation. */
export function versionNumbers(state: State, id: string): Map<Generation, number> {
  const versions = serviceVersions(state, id);
  const current = versions.at(-1)?.number ?? 0;
  const isAgain = wantedSetupMatcher(state.table, id);
  return new Map(
    versions.flatMap((version) => {
      const number = isAgain(version) ? current : version.number;
      return version.generations.map((generation) => [generation, number] as const);
    }),
  );
}

function builtIdOf({ task }: ContainerSetup): Pick<ServiceVersionInfo, 'builtId'> {
  const builtId = task.ContainerSpec.Labels?.[BUILT_IMAGE_ID_LABEL];
  return builtId === undefined ? {} : { builtId };
}

/**
 * Versions for the API, newest first. If a rollback returned to a version, it is listed once, as the current
 * one.
 */
export function historyOf(state: State, id: string): ServiceVersionInfo[] {
  const versions = serviceVersions(state, id);
  const current = versions.at(-1);
  const isAgain = wantedSetupMatcher(state.table, id);
  const shown = versions.map((version, at) => ({
    number: version.number,
    at: version.at === null ? null : isoText(version.at),
    by: version.by || null,
    image: version.task.ContainerSpec.Image,
    ...builtIdOf(version),
    changes: at === 0 ? [] : describeContainerChanges(versions[at - 1]!, version),
    current: version === current,
    ...(version.failed !== undefined && { failed: version.failed }),
    updateFailure: version.updateFailure,
    returnsTo: version.returnsTo,
  }));
  return shown.filter((_, at) => versions[at] === current || !isAgain(versions[at]!)).reverse();
}
