/** Notes what a step wrote, so that events can be read from the rows once the step is over. */

import type { State } from '../../base/state.ts';
import type { ClaimBody } from './claim.ts';
import type { KindName } from './index.ts';
import type { RolloutBody } from './rollout.ts';
import type { Row } from './row.ts';
import { entryOf } from './table.ts';

/** The former content of this host's row, for the kinds whose changes are events. */
interface Before {
  claim?: ClaimBody | undefined;
  rollout?: RolloutBody | undefined;
}

export interface WrittenRow {
  row: Row;
  before: Before;
}

export function previousOwnBodies({ table, self }: State, kind: KindName, id: string, group: string): Before {
  if (kind === 'claim') return { claim: entryOf(table, 'claim', id, group, self)?.body };
  if (kind === 'rollout') return { rollout: entryOf(table, 'rollout', id, group, self)?.body };
  return {};
}
