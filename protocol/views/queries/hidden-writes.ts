/** Names the volumes and folders whose writes a rollback hides, with those of all replicas (rule D20). */

import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { otherReplicaVolumes, replicaVolumeName } from '../../model/volumes/of-slot.ts';

export function describeVolumesOf(state: State, sources: readonly string[]): string {
  const names = sources.flatMap((source) => [
    replicaVolumeName(source, 1),
    ...otherReplicaVolumes(state, source),
  ]);
  return shortList([...new Set(names)]);
}

/** Says what a rollback loses if it unmounts these volumes and folders. */
export function hiddenWritesText(state: State, sources: readonly string[]): string | undefined {
  if (sources.length === 0) return undefined;
  return `the writes to ${describeVolumesOf(state, sources)}, which stay on disk but are no longer mounted`;
}
