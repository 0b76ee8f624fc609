/** A proxy has seen the latest requests for a domain mostly fail (rule E11). */

import { fewOf } from '../../base/text/few-of.ts';
import { hostBody, liveHosts, sortedNames } from '../../membership/verdict/view.ts';
import { isAtStop } from '../../model/services/read.ts';
import type { Domain } from '../../network/domains/routes.ts';
import { overloadedFor } from '../../network/domains/visits.ts';
import { type Check, shoal } from './finding.ts';

export const requestsFail: Check<Domain> = (state, { name, routes }) => {
  const hosts = liveHosts(state).filter((host) => hostBody(state, host)?.failingDomains?.includes(name));
  const service = routes.findLast(({ redirect }) => redirect === null)?.service;
  if (hosts.length === 0 || !service || routes.some((route) => isAtStop(route.service))) return null;
  if (hosts.every((host) => overloadedFor(state, name).includes(host))) return null;
  return {
    kind: 'requests-fail',
    severity: 'critical',
    text: `most requests for ${name} are failing`,
    cause: `they hang, or return an error (status 400 or 5xx), on ${fewOf(sortedNames(state, hosts), 3)}`,
    done: null,
    command: shoal('logs', service.stack ?? service.name),
  };
};
