/** Keeps hosts of 0.4, which know no rules of names, from serving such names (rule E23). */

import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { CLOSED_MARK, storedLock } from '../../../base/formats/access.ts';
import { LOCK_LABEL } from '../../../base/formats/labels.ts';
import type { State } from '../../../base/state.ts';
import { LEVEL, meshLevel } from '../../../membership/verdict/level.ts';
import { withLabels } from '../../../model/services/write.ts';
import { domainLocksOf } from './names.ts';

export const hasClosedMark = ({ Labels }: ServiceSpec): boolean =>
  Labels?.[LOCK_LABEL]?.startsWith(CLOSED_MARK) ?? false;

/** Adds or removes the mark. Returns the same object if that changes nothing. */
export function closedToOlderHosts(state: State, spec: ServiceSpec): ServiceSpec {
  const isNeeded = domainLocksOf(state, spec).length > 0 && meshLevel(state) < LEVEL;
  if (isNeeded === hasClosedMark(spec)) return spec;
  const own = storedLock(spec);
  return withLabels(spec, { [LOCK_LABEL]: isNeeded ? CLOSED_MARK + (own ?? '') : own });
}
