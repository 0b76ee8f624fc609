/** The front page of a service answers with status 500 or 502 (rule E24). */

import { isDeployJob } from '../../auction/jobs/former-runs.ts';
import { stackMates } from '../../auction/start-order/dependency-down.ts';
import { WATCH_REQUESTS_HINT } from '../../base/formats/check.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { isStopped, latestReleaseId, type Service } from '../../model/services/read.ts';
import { domainsOfService } from '../../network/domains/routes.ts';
import { httpCheckSettingText, passesHealthCheck } from '../queries/check-advice.ts';
import { describePageError } from '../queries/front-pages.ts';
import { frontPageProbeResults } from '../queries/probed.ts';
import { type ServiceReport, serviceReport } from '../queries/services.ts';
import { latestStackReleaseId } from '../trial/failing-path.ts';
import type { ProblemCheck } from './finding.ts';
import { failingRequestsProblem } from './requests-fail.ts';
import { failingReleaseFixes } from './rollback-offer.ts';
import { startFix } from './stopped-dependency.ts';

function isDown(state: State, service: Service): boolean {
  const { running, desired } = serviceReport(state, service).info;
  return !isStopped(service) && running === 0 && desired > 0;
}

const hasFailingDomain = (state: State, service: Service): boolean =>
  domainsOfService(state, service).some((one) => failingRequestsProblem(state, one));

export const frontPageErrorProblem: ProblemCheck<ServiceReport> = (state, { service, info }) => {
  const failed = frontPageProbeResults(state, service).find(({ answer }) => answer.flaw === 'server-error');
  if (!failed) return null;
  const stack = stackMates(state, service).filter((one) => !isDeployJob(state, one));
  // Skip it while a service of the stack is down or the domain fails: that has its own problem, and one
  // outage should not raise two alerts.
  if (stack.some((one) => isDown(state, one)) || hasFailingDomain(state, service)) return null;
  const isOfOwnRelease =
    failed.before &&
    passesHealthCheck(failed.before) &&
    latestReleaseId(service) === latestStackReleaseId(stack);
  const check =
    isOfOwnRelease &&
    `once the page works again, \`${httpCheckSettingText(service, failed.page)}\` stops such releases`;
  const latest = stack.find((one) => latestReleaseId(one) === latestStackReleaseId(stack)) ?? service;
  return {
    kind: 'server-error',
    severity: 'critical',
    text: `${info.name} is running, but its front page fails`,
    cause: `${describePageError(info.name, failed.page, failed.answer.status)} ${WATCH_REQUESTS_HINT}`,
    done: check || null,
    ...failingReleaseFixes(state, latest, stack.filter(isStopped).slice(0, 1).map(startFix)),
    command: shoalCommand('logs', service.stack === null ? service.name : `stack:${service.stack}`),
  };
};
