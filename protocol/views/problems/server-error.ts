/** The front page of a service answers with status 500 or 502 (rule E24). */

import { runsToEnd } from '../../auction/jobs/former-runs.ts';
import { stackMates } from '../../auction/start-order/dependency-down.ts';
import type { Problem } from '../../base/contract/problems.ts';
import { IF_INTENDED } from '../../base/formats/check.ts';
import type { State } from '../../base/state.ts';
import { isAtStop, releaseOf, type Service } from '../../model/services/read.ts';
import { domainsOf } from '../../network/domains/routes.ts';
import { checkLine, passesCheck } from '../queries/check-advice.ts';
import { errorText } from '../queries/front-pages.ts';
import { probeResults } from '../queries/probed.ts';
import { type ServiceReport, serviceReport } from '../queries/services.ts';
import { latestRelease } from '../trial/failing-path.ts';
import { type Check, shoal } from './finding.ts';
import { requestsFail } from './requests-fail.ts';
import { withWayBack } from './way-back.ts';

function isDown(state: State, service: Service): boolean {
  const { running, desired } = serviceReport(state, service).info;
  return !isAtStop(service) && running === 0 && desired > 0;
}

const hasFailingDomain = (state: State, { id }: Service): boolean =>
  domainsOf(state).some(
    (one) => one.routes.some(({ service }) => service.id === id) && requestsFail(state, one),
  );

function likelyCause(state: State, stack: readonly Service[]): Pick<Problem, 'done' | 'rollback'> {
  const stopped = stack.find(isAtStop);
  const start = stopped
    ? `${stopped.name} is stopped, and \`${shoal('start', stopped.name)}\` starts it`
    : null;
  const latest = stack.find((one) => releaseOf(one) === latestRelease(stack));
  return latest ? withWayBack(state, latest, start, latest.name) : { done: start };
}

export const serverError: Check<ServiceReport> = (state, { service, info }) => {
  const failed = probeResults(state, service).find(({ answer }) => answer.flaw === 'server-error');
  if (!failed) return null;
  const stack = stackMates(state, service).filter((one) => !runsToEnd(state, one));
  // These are still starting or have problems of their own, and one outage should not raise two alerts.
  if (stack.some((one) => isDown(state, one)) || hasFailingDomain(state, service)) return null;
  const isOfOwnRelease =
    failed.before && passesCheck(failed.before) && releaseOf(service) === latestRelease(stack);
  const check =
    isOfOwnRelease && `once the page works again, \`${checkLine(service, failed.page)}\` stops such releases`;
  const advice = likelyCause(state, stack);
  return {
    ...advice,
    kind: 'server-error',
    severity: 'critical',
    text: `${info.name} is running, but its front page fails`,
    cause: `${errorText(info.name, failed.page, failed.answer.status)} ${IF_INTENDED}`,
    done: [advice.done, check].filter(Boolean).join('; ') || null,
    command: shoal('logs', service.stack === null ? service.name : `stack:${service.stack}`),
  };
};
