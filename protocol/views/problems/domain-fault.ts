/** Requests for a domain reach no task, or not even a proxy. */

import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { isStopped, type Service } from '../../model/services/read.ts';
import { entrancesDownFault } from '../../network/domains/entrances.ts';
import type { Domain } from '../../network/domains/routes.ts';
import { domainUnreachableFault, hostsTimingOutFor } from '../../network/domains/visits.ts';
import { duplicateRouteFaults, routeFaults } from '../queries/domains.ts';
import { domainRejectionMessage } from '../queries/probed.ts';
import { serviceReport } from '../queries/services.ts';
import type { ProblemCheck } from './finding.ts';
import { isTaskLate, missingTasks } from './late.ts';

export const routeWithoutTaskProblem: ProblemCheck<Domain> = (state, domain) => {
  const dark = domain.routes.flatMap((route) => {
    const faults = routeFaults(state, route);
    return faults.length === 0 || isStopped(route.service) || isServiceStarting(state, route.service)
      ? []
      : faults;
  });
  const faults = new Set([...dark, ...duplicateRouteFaults(domain)]);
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
    command: shoalCommand('domain', 'ls'),
  };
};

export const domainUnreachableProblem: ProblemCheck<Domain> = (state, domain) => {
  const { name } = domain;
  // `proxyOverloadProblem` names all domains of such a host at once.
  const ofVisit = hostsTimingOutFor(state, name).length > 0 ? null : domainUnreachableFault(state, name);
  const cause = entrancesDownFault(state) ?? domainRejectionMessage(state, domain) ?? ofVisit;
  if (cause === null) return null;
  return {
    kind: 'domain-fault',
    severity: 'critical',
    text: `visitors cannot reach ${name}`,
    cause,
    done: null,
    command: shoalCommand('domain', 'ls'),
  };
};

export function isServiceStarting(state: State, service: Service): boolean {
  const missing = missingTasks(serviceReport(state, service));
  return missing.length > 0 && !missing.some((task) => isTaskLate(state, service, task));
}
