/** Tells an operator which replicas share a volume and which have one each (rule D9). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import { SAME_HOST_LABEL } from '../../base/formats/labels.ts';
import { hasTemplate } from '../../base/formats/templates.ts';
import type { State } from '../../base/state.ts';
import { isRemovedService } from '../../rows/records/service.ts';
import { readDeferredRemovals } from '../services/deferred.ts';
import { isGlobal, replicasOf, serviceIdOf } from '../services/read.ts';
import {
  decideSharing,
  otherReplicaVolumes,
  replicaVolumeName,
  storedSharing,
  volumeSources,
} from './of-slot.ts';
import { formerWriterIdsOf } from './writers.ts';

/**
 * Call this before the command chooses homes. `held`: the service's specification so far. `changed`: all
 * specifications that the command stores.
 */
export function replicaSharingNotes(
  state: State,
  held: ServiceSpec | undefined,
  spec: ServiceSpec,
  changed: readonly ServiceSpec[] = [spec],
): string[] {
  if (isGlobal(spec)) return [];
  // A service that is removed or renamed shares nothing with its successor.
  const former = formerWriterIdsOf(state, serviceIdOf(state.table, spec.Name) ?? '');
  const others = [...state.services.values()]
    .filter(({ id }) => !former.includes(id) && !isRemovedService(state.table, id))
    .filter(({ id }) => !readDeferredRemovals(state.table, id)?.pruned)
    .filter(({ ownName }) => changed.every(({ Name }) => Name !== ownName));
  const all = [...changed, ...others.map((other) => other.spec)];
  // A name with `{{.Task.Slot}}` asks for one volume a replica.
  const sources = [...new Set(volumeSources(spec))].filter((source) => !hasTemplate(source));
  return sources.flatMap((source) => {
    const own = otherReplicaVolumes(state, source);
    if (decideSharing(state, source, all)) {
      if (storedSharing(state, source) === true || own.length === 0) return [];
      return `${spec.Name}: all replicas use ${source} from now on; files that exist only in ${own.join(', ')} stay there until you delete them with \`shoal volume rm\``;
    }
    const isNew = !held || !volumeSources(held).includes(source);
    if (replicasOf(spec) > 1 && (isNew || replicasOf(spec) > replicasOf(held)))
      return `${spec.Name}: each replica has a volume of its own (${source}, ${replicaVolumeName(source, 2)} ...), and a new one starts empty; ${SHARE}`;
    return isNew && own.length > 0
      ? `${spec.Name} sees the files of ${source}, but not those that other replicas keep in ${own.join(', ')}; ${SHARE}`
      : [];
  });
}

const SHARE = `to share one volume on a single host, set \`x-shoal: {same_host: true}\` on the volume (for \`docker stack deploy\`, its label \`${SAME_HOST_LABEL}: "true"\`)`;
