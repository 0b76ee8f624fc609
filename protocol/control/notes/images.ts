/** Says when the image of a service does not suit all its hosts, or is not the newest. */

import { runsOneOfPlatforms } from '../../base/formats/platform.ts';
import type { State } from '../../base/state.ts';
import { containerOptions } from '../../model/services/options/index.ts';
import { storedPlatforms } from '../../model/services/platforms.ts';
import { isGlobal } from '../../model/services/read.ts';
import {
  discoveredPlatforms,
  hostsMeetingConstraints,
  joinHostNames,
  pinnedImageOf,
} from '../../views/queries/platforms.ts';
import type { Change, ChangeStep } from '../guards/change.ts';

export function platformNotes(state: State, step: ChangeStep, { facts }: Pick<Change, 'facts'>): string[] {
  const { held, spec } = step;
  const stored =
    held && storedPlatforms(state.table, held.id).find(({ image }) => image === pinnedImageOf(step));
  const platforms = discoveredPlatforms(state, step, facts?.platforms) ?? stored?.platforms ?? [];
  if (platforms.length === 0) return [];
  if (!isGlobal(spec) || containerOptions(spec).platform !== undefined) return [];
  const unfit = hostsMeetingConstraints(state, spec).filter((host) => !runsOneOfPlatforms(platforms, host));
  if (unfit.length === 0) return [];
  return [
    `${spec.Name} has no task on ${joinHostNames(unfit)}, since its image is only for ${platforms.join(', ')}`,
  ];
}

export function keptImageNotes(
  _state: State,
  { spec }: ChangeStep,
  { facts }: Pick<Change, 'facts'>,
): string[] {
  return (facts?.movedTags ?? [])
    .filter(({ service, verdict }) => service === spec.Name && verdict === 'kept')
    .map(
      ({ image }) =>
        `${spec.Name} does not get the newer image of ${image} unasked: \`--pull always\` takes it`,
    );
}
