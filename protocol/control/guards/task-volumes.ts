/** Names the volumes of all tasks of a service, so that advice to copy data leaves out no replica. */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { isGlobal, replicasOf } from '../../model/services/read.ts';
import { decideSharing, multiHostSourcesOf, replicaVolumeName } from '../../model/volumes/of-slot.ts';
import { type Change, specsAfterChange } from './change.ts';

export function describeTaskVolumes(
  state: State,
  change: Change,
  spec: ServiceSpec,
  sources: readonly string[],
): string {
  const specs = specsAfterChange(state, change);
  const names = sources.flatMap((source) => {
    if (multiHostSourcesOf(spec).includes(source)) return source;
    if (isGlobal(spec)) return `${source} on each host`;
    const length = decideSharing(state, source, specs) ? 1 : Math.max(1, replicasOf(spec));
    return Array.from({ length }, (_, at) => replicaVolumeName(source, at + 1));
  });
  return shortList(names);
}

/** Advises to refresh the `copies`. If replicas have a volume each, it names their `originals` too. */
export function refreshAdvice(
  state: State,
  change: Change,
  spec: ServiceSpec,
  copies: readonly string[],
  originals: readonly string[],
): string {
  const [to, from] = [copies, originals].map((sources) => describeTaskVolumes(state, change, spec, sources));
  const isOnePerReplica = !isGlobal(spec) && to !== shortList(copies);
  return `bring ${to} up to date${isOnePerReplica ? ` from ${from}, replica by replica` : ''}`;
}
