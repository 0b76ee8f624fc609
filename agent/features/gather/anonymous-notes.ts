/**
 * Names the paths at which a deploy gives services anonymous volumes, as far as this host has their images
 * (rule D18).
 */

import type { DeployResult } from '../../../protocol/base/contract/api.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { slotService } from '../../../protocol/base/slot.ts';
import { groupsChangeGeneration } from '../../../protocol/base/wait/standing.ts';
import {
  anonymousVolumeNote,
  dataWithoutVolumeNote,
  prefilledVolumeNote,
} from '../../../protocol/base/words/anonymous-note.ts';
import { addNotes } from '../../../protocol/control/notes/findings.ts';
import { containerOptions } from '../../../protocol/model/services/options/index.ts';
import { containerJoins } from '../../../protocol/model/services/options/joins.ts';
import { isJobModeOrOneOff } from '../../../protocol/model/services/read.ts';
import { allAnonymousVolumes, isScratchPath } from '../../../protocol/model/volumes/anonymous.ts';
import { redisSavesWithoutMount } from '../../../protocol/model/volumes/persistence.ts';
import { settledWithin } from '../../base/waiting.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import type { Core } from '../../loop/core.ts';

/** A busy engine must not delay the answer. The command names the paths later then. */
const LOOK_MS = 2_000;

/**
 * Adds the notes to the results of a deploy. A path whose data is kept is named once. A path that starts
 * empty again is named at each update.
 */
export async function withAnonymousVolumeNotes<R extends DeployResult>(
  { engine, loop }: Core & { engine: Engine },
  specs: readonly ServiceSpec[],
  results: readonly R[],
  noteOf = anonymousVolumeNote,
): Promise<R[]> {
  const known = loop.read(allAnonymousVolumes).filter(({ isFormer }) => !isFormer);
  const noted = async (result: R): Promise<R> => {
    const spec = specs.find(({ Name }) => Name === result.service);
    if (!spec || !['created', 'updated'].includes(result.result) || !mayTell(spec)) return result;
    const paths =
      (await engine.unnamedPaths?.(spec.TaskTemplate.ContainerSpec.Image, containerOptions(spec))) ?? [];
    const isRenewed = result.result === 'created' || groupsChangeGeneration(result.changed);
    const copy = { ...result };
    for (const [path, isKept] of paths) {
      if (known.some((one) => one.path === path && slotService(one.slot) === result.id)) continue;
      if (isKept) addNotes(copy, 'anonymous-volume', [noteOf(result.service, path)]);
      else if (isRenewed && mayHoldData(path))
        addNotes(copy, 'renewed-volume', [prefilledVolumeNote(result.service, path)]);
    }
    const declared = [...paths].map(([path]) => path);
    if (isRenewed && redisSavesWithoutMount(spec.TaskTemplate, declared))
      addNotes(copy, 'unmounted-data', [dataWithoutVolumeNote(result.service)]);
    return copy;
  };
  return Promise.all(
    results.map(async (result) => {
      const answer = noted(result).catch(() => result);
      return (await settledWithin(answer, LOOK_MS)) ? answer : result;
    }),
  );
}

const mayHoldData = (path: string): boolean => !isScratchPath(path) && !path.endsWith('/node_modules');

/** Jobs keep no such volumes, and only its host knows which paths a task gets from another container. */
const mayTell = (spec: ServiceSpec): boolean =>
  !isJobModeOrOneOff({ spec }) && !containerJoins(spec).some(({ part }) => part === 'volumes');
