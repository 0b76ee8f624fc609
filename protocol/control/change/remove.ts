/** Removes services, but not what protects their users. */

import type { State } from '../../base/state.ts';
import type { Service } from '../../model/services/read.ts';
import { removeService } from '../../model/services/write.ts';
import { reserveDnsNames } from '../../network/dns/reserved.ts';
import { keepAccessRules } from '../../network/domains/access/former.ts';

export function writeServiceRemovals(state: State, removed: readonly Service[]): void {
  reserveDnsNames(state, removed);
  keepAccessRules(state, removed);
  for (const { id } of removed) removeService(state, id);
}
