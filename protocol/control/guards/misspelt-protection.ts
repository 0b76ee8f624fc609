/** Finds a label that is meant to protect a service, and would have no effect because it is misspelt. */

import { BACKUP_LABEL, READ_ONLY_SOCKET_LABEL, STANDBY_LABEL } from '../../base/formats/labels.ts';
import { unknownLabelsOf } from '../../model/services/unknown-labels.ts';
import { type ChangeGuard, faultsPerService } from './change.ts';

/** `accessRulesGuard` has the label of access rules. */
const PROTECTING: string[] = [BACKUP_LABEL, STANDBY_LABEL, READ_ONLY_SOCKET_LABEL];

export const misspeltProtectionGuard: ChangeGuard = (_state, change) =>
  faultsPerService(change, ({ spec }) =>
    unknownLabelsOf(spec).map(({ key, meant }) =>
      meant && PROTECTING.includes(meant)
        ? `shoal does not know the label ${key}, so it would protect nothing: write ${meant}, or give it another prefix`
        : null,
    ),
  );
