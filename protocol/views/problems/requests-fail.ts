/** A proxy has seen the latest requests for a domain mostly fail (rule E11). */

import { stackMates } from '../../auction/placement/dependency-down.ts';
import { fewOf } from '../../base/text/few-of.ts';
import { hostBody, liveHosts, sortedNames } from '../../membership/verdict/view.ts';
import { isAtStop } from '../../model/services/read.ts';
import type { Domain } from '../../network/domains/routes.ts';
import { overloadedFor } from '../../network/domains/visits.ts';
import { isUnmended } from '../trial/failing-path.ts';
import { type Check, shoal } from './finding.ts';

export const requestsFail: Check<Domain> = (state, { name, routes }) => {
  const hosts = liveHosts(state).filter((host) => {
    const body = hostBody(state, host);
    if (!body?.failingDomains?.includes(name)) return false;
    const alarm = body.domainAlarms?.find(({ domain }) => domain === name);
    const services = routes.flatMap((route) => stackMates(state, route.service));
    return !alarm || isUnmended(alarm, services);
  });
  const service = routes.findLast(({ redirect }) => redirect === null)?.service;
  if (hosts.length === 0 || !service || routes.some((route) => isAtStop(route.service))) return null;
  if (hosts.every((host) => overloadedFor(state, name).includes(host))) return null;
  return {
    kind: 'requests-fail',
    severity: 'critical',
    text: `most requests for ${name} are failing`,
    cause: `they hang, or return an error (status 400 or 5xx), on ${fewOf(sortedNames(state, hosts), 3)}`,
    done: 'this ends with good answers, with a new version, or ten minutes after the last failure',
    command: shoal('logs', service.stack ?? service.name),
  };
};
