/** Names the volumes of all tasks of a service, so that advice to copy data leaves out no replica. */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { isGlobal, replicasOf } from '../../model/services/read.ts';
import { decideSharing, multiHostSourcesOf, replicaVolumeName } from '../../model/volumes/of-slot.ts';
import { type Change, specsAfterChange } from './change.ts';

function taskVolumesOf(state: State, change: Change, spec: ServiceSpec, source: string): string[] {
  if (multiHostSourcesOf(spec).includes(source)) return [source];
  if (isGlobal(spec)) return [`${source} on each host`];
  const isShared = decideSharing(state, source, specsAfterChange(state, change));
  const length = isShared ? 1 : Math.max(1, replicasOf(spec));
  return Array.from({ length }, (_, at) => replicaVolumeName(source, at + 1));
}

export const describeTaskVolumes = (
  state: State,
  change: Change,
  spec: ServiceSpec,
  sources: readonly string[],
): string => shortList(sources.flatMap((source) => taskVolumesOf(state, change, spec, source)));

/** Advises to refresh the `copies`. If replicas have a volume each, it names their `originals` too. */
export function refreshAdvice(
  state: State,
  change: Change,
  spec: ServiceSpec,
  copies: readonly string[],
  originals: readonly string[],
): string {
  const [to, from] = [copies, originals].map((sources) => describeTaskVolumes(state, change, spec, sources));
  const isOnePerReplica = copies.some((source) => taskVolumesOf(state, change, spec, source).length > 1);
  return `bring ${to} up to date${isOnePerReplica ? ` from ${from}, replica by replica` : ''}`;
}
