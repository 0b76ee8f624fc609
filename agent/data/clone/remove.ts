/** Removes what a clone or a drill has made (rule Q5). */

import { isBindPath } from '../../../protocol/base/formats/folder.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { isLostHost } from '../../../protocol/membership/verdict/lost.ts';
import { clonedFrom } from '../../../protocol/model/services/options/clone.ts';
import { serviceTasks } from '../../../protocol/views/queries/tasks.ts';
import { listVolumes, volumeInfo } from '../../../protocol/views/queries/volumes.ts';
import { ApiError } from '../../base/api-error.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { until } from '../../base/waiting.ts';
import { submitCommand } from '../../loop/core.ts';
import { askCloneStep, BRIEF_RETRY_PACE, type CloneStepContext } from './steps.ts';

/** Deletes these volumes, unless a service names them. Returns a note for each one that stays. */
export async function removeUnusedVolumes(
  member: CloneStepContext,
  names: readonly string[],
): Promise<string[]> {
  const notes: string[] = [];
  for (const volume of names) {
    const { copies, services, hostId: home } = member.loop.read((state) => volumeInfo(state, volume));
    // A host records its copy only once the task runs, so the home may have one that is not listed.
    const hosts = new Set([...copies.map(({ hostId }) => hostId), ...(home === null ? [] : [home])]);
    for (const host of services.length > 0 ? [] : hosts)
      try {
        if (!member.loop.read((state) => isLostHost(state, host)))
          await askCloneStep(member, host, { step: 'remove', volume });
        await submitCommand(member, { command: 'endVolume', volume, host });
      } catch (error) {
        notes.push(
          `${volume} was not removed (${firstLineOf(error)}): run \`${shoalCommand('volume', 'rm', volume)}\``,
        );
      }
  }
  return notes;
}

/** Removes the stack of a drill with its volumes. Returns a note for each volume that stays. */
export async function removeDrill(member: CloneStepContext, stack: string): Promise<string[]> {
  const { read } = member.loop;
  const services = read((state) => [...state.services.values()].filter((one) => one.stack === stack));
  if (services.some(({ spec }) => clonedFrom(spec) === undefined))
    throw new ApiError(
      'NAME_TAKEN',
      `drills need the stack name ${stack}: deploy the existing stack under another name`,
    );
  // An engine finishes a start that it has begun, and would create the volumes after their removal.
  const tasks = () => read((state) => services.flatMap((one) => serviceTasks(state, one)));
  await until(
    () => tasks().every(({ state, containerId }) => state !== 'starting' || containerId),
    BRIEF_RETRY_PACE,
  );
  const { data } =
    services.length > 0
      ? await submitCommand<{ volumes: string[] }>(member, { command: 'removeStack', stack })
      : { data: { volumes: [] } };
  const named = read(listVolumes).flatMap(({ name }) => (name.startsWith(`${stack}_`) ? name : []));
  // The answer also has the anonymous volumes.
  return removeUnusedVolumes(
    member,
    [...new Set([...named, ...data.volumes])].filter((name) => !isBindPath(name)),
  );
}
