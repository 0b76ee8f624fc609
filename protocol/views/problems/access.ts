/** An access rule is missing, can be got round, or is not applied by a proxy. */

import { unconfirmedText } from '../../base/formats/domains.ts';
import {
  accessRuleInfo,
  consoleGuard,
  domainGuard,
  type Guard,
  guardOf,
} from '../../network/domains/access/guards.ts';
import { concerns, domainAccessRules } from '../../network/domains/access/names.ts';
import type { Domain } from '../../network/domains/routes.ts';
import type { ServiceReport } from '../queries/services.ts';
import { type Check, shoal } from './finding.ts';

const accessFault: Check<Guard | undefined> = (state, guard) => {
  if (!guard) return null;
  const { name, fault, unconfirmed } = accessRuleInfo(state, guard);
  const common = { kind: 'access', command: shoal('access', 'ls'), done: null } as const;
  if (fault !== null)
    return {
      ...common,
      severity: 'critical',
      text: `the access rule of ${name} does not work`,
      cause: fault,
    };
  if (unconfirmed.length === 0) return null;
  // A failed host serves nothing, unless it is only cut off.
  const severity = unconfirmed.every((one) => one.state === 'failed') ? 'warning' : 'critical';
  return {
    ...common,
    severity,
    text: unconfirmedText({ name, unconfirmed }),
    cause: null,
    done: 'each host applies the rule once its agent receives it',
  };
};

export const serviceAccess: Check<ServiceReport> = (state, { service }) =>
  accessFault(state, guardOf(state, service));

export const domainAccess: Check<Domain> = (state, { name }) => {
  const accessRules = domainAccessRules(state).filter(({ domain }) => concerns(domain, name));
  const found = accessRules.flatMap((accessRule) => accessFault(state, domainGuard(state, accessRule)) ?? []);
  return found.find(({ severity }) => severity === 'critical') ?? found[0] ?? null;
};

export const consoleAccess: Check<Domain> = (state, { consoleRule }) =>
  consoleRule === undefined ? null : accessFault(state, consoleGuard(state));
