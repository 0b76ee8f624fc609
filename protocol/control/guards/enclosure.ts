/** Finds a service with only internal networks that would lose its hosts, or get none (rule D10). */

import { slotViewsOf } from '../../auction/updates/watch.ts';
import type { HostId } from '../../base/identity.ts';
import { shortList } from '../../base/text/few-of.ts';
import { presentHosts, sortedNames } from '../../membership/verdict/view.ts';
import { hostAttributes } from '../../model/services/constraints/describe.ts';
import { unmetConstraint } from '../../model/services/constraints/parse.ts';
import { enclosureConstraints } from '../../model/services/needs.ts';
import { type ChangeGuard, faultsPerService } from './change.ts';

export const enclosureGuard: ChangeGuard = (state, change) =>
  faultsPerService(change, ({ held, spec }) => {
    const needs = enclosureConstraints(spec);
    if (needs.length === 0) return null;
    const isUnfit = (host: HostId): boolean => unmetConstraint(hostAttributes(state, host), needs) !== null;
    const used = held ? slotViewsOf(state, held).flatMap(({ holder }) => holder?.row.origin ?? []) : [];
    const all = presentHosts(state);
    const unfit = sortedNames(state, all.every(isUnfit) ? all : [...new Set(used)].filter(isUnfit));
    if (unfit.length === 0) return null;
    return `${shortList(unfit)} ${unfit.length > 1 ? 'have' : 'has'} no overlay network, which \`internal: true\` needs, so its tasks cannot run there: remove that line, or see \`shoal doctor\``;
  });
