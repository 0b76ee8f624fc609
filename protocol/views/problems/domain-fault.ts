/** Requests for a domain reach no task, or not even a proxy. */

import type { State } from '../../base/state.ts';
import { isAtStop, type Service } from '../../model/services/read.ts';
import { entranceFault } from '../../network/domains/entrances.ts';
import type { Domain } from '../../network/domains/routes.ts';
import { domainVisitFault, overloadedFor } from '../../network/domains/visits.ts';
import { lostRouteFaults, routeFaults } from '../queries/domains.ts';
import { rejectionOf } from '../queries/probed.ts';
import { serviceReport } from '../queries/services.ts';
import { type Check, shoal } from './finding.ts';
import { isLate, missingTasks } from './late.ts';

export const domainFault: Check<Domain> = (state, domain) => {
  const dark = domain.routes.flatMap((route) => {
    const faults = routeFaults(state, route);
    return faults.length === 0 || isAtStop(route.service) || isStarting(state, route.service) ? [] : faults;
  });
  const faults = new Set([...dark, ...lostRouteFaults(domain)]);
  if (faults.size === 0) return null;
  return {
    kind: 'domain-fault',
    severity: dark.length > 0 ? 'critical' : 'warning',
    text:
      dark.length > 0
        ? `requests for ${domain.name} are not reaching any task`
        : `two services have the domain ${domain.name}`,
    cause: [...faults].join('; '),
    done: null,
    command: shoal('domain', 'ls'),
  };
};

export const domainUnreachable: Check<Domain> = (state, domain) => {
  const { name } = domain;
  // `proxyOverloaded` names all domains of such a host at once.
  const ofVisit = overloadedFor(state, name).length > 0 ? null : domainVisitFault(state, name);
  const cause = entranceFault(state) ?? rejectionOf(state, domain) ?? ofVisit;
  if (cause === null) return null;
  return {
    kind: 'domain-fault',
    severity: 'critical',
    text: `visitors cannot reach ${name}`,
    cause,
    done: null,
    command: shoal('domain', 'ls'),
  };
};

export function isStarting(state: State, service: Service): boolean {
  const missing = missingTasks(serviceReport(state, service));
  return missing.length > 0 && !missing.some((task) => isLate(state, service, task));
}
