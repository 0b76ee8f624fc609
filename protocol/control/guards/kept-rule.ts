/** Finds a removed service's private name that would join a public service (rule E22). */

import { accessRuleText } from '../../base/formats/access.ts';
import { DOMAIN_ACCESS_LABEL } from '../../base/formats/labels.ts';
import { keptRuleFor } from '../../network/domains/access/former.ts';
import { type ChangeGuard, faultsPerService } from './change.ts';

export const keptRuleGuard: ChangeGuard = (state, change) =>
  faultsPerService(change, ({ spec }) => {
    const kept = accessRuleText(spec) === undefined && keptRuleFor(state, spec);
    if (!kept) return null;
    return `it would serve ${kept.route} to everybody, which had the access rule '${kept.rule}' before its removal: choose with the label ${DOMAIN_ACCESS_LABEL}`;
  });
