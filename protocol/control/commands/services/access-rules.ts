/** Keeps the routes of a service with an access rule out of its ordinary labels (rule E17). */

import { accessRuleText } from '../../../base/formats/access.ts';
import { EFFECTIVE_ACCESS_LABEL } from '../../../base/formats/labels.ts';
import type { State } from '../../../base/state.ts';
import { maintainerOf } from '../../../model/objects/readers.ts';
import { hasUnprotectedRouteLabel } from '../../../model/services/private.ts';
import { beginCommandWrites, withSpecLabels } from '../../../model/services/write.ts';
import { applyChange } from '../../change/apply.ts';

/**
 * Moves the routes of a service with a rule out of its ordinary labels, where the other side of a partition
 * or an early release has written them. Called once a second.
 */
export function hideProtectedRoutes(state: State): void {
  const open = [...state.services.values()].filter(
    ({ id, spec }) => accessRuleText(spec) !== undefined && hasUnprotectedRouteLabel(state.table, id),
  );
  if (open.length === 0 || state.commands.readOnly !== null) return;
  if (maintainerOf(state) !== state.self) return;
  beginCommandWrites(state);
  applyChange(state, {
    origin: 'label',
    services: open.map((held) => ({
      held,
      spec: withSpecLabels(held.spec, { [EFFECTIVE_ACCESS_LABEL]: accessRuleText(held.spec) }),
      part: 'labels',
    })),
  });
}
