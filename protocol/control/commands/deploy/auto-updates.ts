import type { ServiceSpec } from '../../../base/contract/spec.ts';
import type { Deploy } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { AUTO_REFUSED_GROUP } from '../../../model/services/auto-release.ts';
import { writeGroup } from '../../../model/services/write.ts';

/** Stores the image digests that the automatic updates of a restored service had refused (rule I4). */
export function restoreRefusedDigests(
  state: State,
  id: string,
  { Name }: ServiceSpec,
  { refused = {} }: Deploy,
): void {
  if (Object.hasOwn(refused, Name)) writeGroup(state, id, AUTO_REFUSED_GROUP, refused[Name]);
}
