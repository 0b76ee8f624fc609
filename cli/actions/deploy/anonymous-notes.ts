/**
 * Tells after a deploy what has become of anonymous volumes. Only their hosts learn of them, once the tasks
 * have started.
 */
import type { DeployResult, VolumeInfo } from '../../../protocol/base/contract/api.ts';
import { anonymousVolumeNote } from '../../../protocol/base/words/anonymous-note.ts';
import type { Context } from '../../connection/context.ts';

type Anonymous = VolumeInfo & NonNullable<VolumeInfo['unnamed']>;

/** Null: the agent does not answer, which is no failure of the deploy. */
export const listAnonymous = (context: Context): Promise<Anonymous[] | null> =>
  context.call('GET /volumes', {}).then(
    ({ data }) => data.flatMap((volume) => (volume.unnamed ? { ...volume, ...volume.unnamed } : [])),
    () => null,
  );

/**
 * Returns notes on new anonymous volumes that the agent has not mentioned, and on volumes that tasks have
 * left behind.
 */
export async function anonymousNotes(
  context: Context,
  before: readonly Anonymous[] | null,
  results: readonly DeployResult[],
): Promise<string[]> {
  const after = before && (await listAnonymous(context));
  if (!before || !after) return [];
  const isDeployed = ({ services }: Anonymous): boolean =>
    results.some(({ service }) => services.includes(service));
  const added = after.filter((one) => isDeployed(one) && !before.some(({ name }) => name === one.name));
  const named = added
    .filter(
      ({ path, services }) => !before.some((one) => one.path === path && one.services[0] === services[0]),
    )
    .map(({ services, path }) => anonymousVolumeNote(services[0] ?? '', path))
    .filter((note) => !results.some(({ notes }) => notes?.includes(note)));
  const left = before
    .filter(({ isFormer }) => !isFormer)
    .filter(
      (old) =>
        added.some(({ task, path }) => task === old.task && path === old.path) ||
        (isDeployed(old) && after.some(({ name, isFormer }) => name === old.name && isFormer)),
    )
    .map(
      ({ task, path, name, host }) =>
        `${task} has started with an empty ${path}: its previous files are in volume ${name} on ${host}`,
    );
  return [...named, ...left];
}
