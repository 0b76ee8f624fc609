/** A proxy has seen the latest requests for a domain mostly fail (rule E11). */

import { stackMates } from '../../auction/start-order/dependency-down.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { hostBody, liveHosts, sortedNames } from '../../membership/verdict/view.ts';
import { isStopped, type Service } from '../../model/services/read.ts';
import type { Domain } from '../../network/domains/routes.ts';
import { hostsTimingOutFor } from '../../network/domains/visits.ts';
import { isAlarmCurrent } from '../trial/failing-path.ts';
import type { ProblemCheck } from './finding.ts';

/** Lists the live hosts whose proxy has an alarm for the domain under its present release. */
export function hostsWithAlarm(state: State, { name, routes }: Domain): HostId[] {
  return liveHosts(state).filter((host) => {
    const alarm = hostBody(state, host)?.domainAlarms?.find(({ domain }) => domain === name);
    return (
      alarm &&
      isAlarmCurrent(
        alarm,
        routes.flatMap((route) => stackMates(state, route.service)),
      )
    );
  });
}

export const lastRoutedService = ({ routes }: Domain): Service | undefined =>
  routes.findLast(({ redirect }) => redirect === null)?.service;

export const failingRequestsProblem: ProblemCheck<Domain> = (state, domain) => {
  const { name, routes } = domain;
  const hosts = hostsWithAlarm(state, domain);
  const service = lastRoutedService(domain);
  if (hosts.length === 0 || !service || routes.some((route) => isStopped(route.service))) return null;
  if (hosts.every((host) => hostsTimingOutFor(state, name).includes(host))) return null;
  return {
    kind: 'requests-fail',
    severity: 'critical',
    text: `most requests for ${name} are failing`,
    cause: `they hang, or return an error (status 400 or 5xx), on ${shortList(sortedNames(state, hosts), 3)}`,
    done: 'this ends with good answers, with a new version, or ten minutes after the last failure',
    command: shoalCommand('logs', service.stack ?? service.name),
  };
};
