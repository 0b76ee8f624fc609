/** Names the volumes and folders whose writes a rollback hides, with those of all replicas (rule D20). */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { sameValue } from '../../base/wire/same.ts';
import type { Service } from '../../model/services/read.ts';
import { keepsAnonymousPath, writtenAnonymousVolumes } from '../../model/volumes/anonymous-data.ts';
import { mayHoldOldCode } from '../../model/volumes/inherited.ts';
import {
  allSourcesOf,
  otherReplicaVolumes,
  replicaVolumeName,
  volumeLabel,
} from '../../model/volumes/of-slot.ts';
import { sourcesHiddenBy } from './fallback-data.ts';

/** Like `sourcesHiddenBy`, but with the written anonymous volumes that new containers would not get. */
export function dataHiddenBy(state: State, service: Service, spec: ServiceSpec): string[] {
  const isReplaced = !sameValue(service.spec.TaskTemplate, spec.TaskTemplate);
  const anonymous = (isReplaced ? writtenAnonymousVolumes(state, service) : [])
    .filter((one) => !keepsAnonymousPath(spec, one.path) || mayHoldOldCode(spec, one))
    .flatMap(({ volume }) => (allSourcesOf(spec).includes(volume) ? [] : volume));
  return [...sourcesHiddenBy(state, service, spec), ...anonymous];
}

export function describeVolumesOf(state: State, sources: readonly string[]): string {
  const names = sources.flatMap((source) => [
    replicaVolumeName(source, 1),
    ...otherReplicaVolumes(state, source),
  ]);
  return shortList([...new Set(names)].map((name) => volumeLabel(state, name)));
}

/** Says what a rollback loses if it unmounts these volumes and folders. */
export function hiddenWritesText(state: State, sources: readonly string[]): string | undefined {
  if (sources.length === 0) return undefined;
  return `the writes to ${describeVolumesOf(state, sources)}, which stay on disk but are no longer mounted`;
}
