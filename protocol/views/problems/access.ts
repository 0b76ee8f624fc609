/** An access rule is missing, can be got round, or is not applied by a proxy. */

import { unconfirmedRuleMessage } from '../../base/formats/domains.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import {
  accessRuleInfo,
  consoleRuleBinding,
  domainRuleBinding,
  type RuleBinding,
  serviceRuleBinding,
} from '../../network/domains/access/guards.ts';
import { domainAccessRules, domainsOverlap } from '../../network/domains/access/names.ts';
import { unsafeAskProxyWarning } from '../../network/domains/old-proxy.ts';
import type { Domain } from '../../network/domains/routes.ts';
import type { ServiceReport } from '../queries/services.ts';
import type { ProblemCheck } from './finding.ts';

const accessFault: ProblemCheck<RuleBinding | undefined> = (state, guard) => {
  if (!guard) return null;
  const { name, fault: ofRule, unconfirmed } = accessRuleInfo(state, guard);
  const fault = ofRule ?? (guard.value?.ask ? unsafeAskProxyWarning(state) : null);
  const common = { kind: 'access', command: shoalCommand('access', 'ls'), done: null } as const;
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
    text: unconfirmedRuleMessage({ name, unconfirmed }),
    cause: null,
    done: 'each host applies the rule once its agent receives it',
  };
};

export const serviceAccessRuleProblem: ProblemCheck<ServiceReport> = (state, { service }) =>
  accessFault(state, serviceRuleBinding(state, service));

export const domainAccessRuleProblem: ProblemCheck<Domain> = (state, { name }) => {
  const accessRules = domainAccessRules(state).filter(({ domain }) => domainsOverlap(domain, name));
  const found = accessRules.flatMap(
    (accessRule) => accessFault(state, domainRuleBinding(state, accessRule)) ?? [],
  );
  return found.find(({ severity }) => severity === 'critical') ?? found[0] ?? null;
};

export const consoleAccessRuleProblem: ProblemCheck<Domain> = (state, { consoleRule }) =>
  consoleRule === undefined ? null : accessFault(state, consoleRuleBinding(state));
