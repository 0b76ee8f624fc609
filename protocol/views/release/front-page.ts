/**
 * What the probes add to the outcome of a release besides problems: a reason to wait, and warnings
 * (rule E24).
 */

import { taskName } from '../../auction/slots/task-name.ts';
import { type FrontPageResponse, isSamePageResponse, NO_HTTP_STATUS } from '../../base/formats/probed.ts';
import type { State } from '../../base/state.ts';
import { nanosToMs } from '../../base/time.ts';
import { isEngineGone } from '../../membership/verdict/endpoints.ts';
import { hostState } from '../../membership/verdict/view.ts';
import type { Service } from '../../model/services/read.ts';
import { deniesAccess } from '../../network/domains/answers.ts';
import type { Domain } from '../../network/domains/routes.ts';
import { domainUnreachableProblem, routeWithoutTaskProblem } from '../problems/domain-fault.ts';
import { failingRequestsProblem } from '../problems/requests-fail.ts';
import { unlistenedRoutePorts } from '../queries/closed-ports.ts';
import { type ProbedTask, probedTasks } from '../queries/probed.ts';
import { claimAgeMs } from '../queries/update.ts';

function unprobedTask(state: State, service: Service): string | undefined {
  const row = probedTasks(state, service)
    .filter(({ isAwaited }) => isAwaited)
    .map(({ claim }) => claim.row)
    .find(({ origin }) => hostState(state, origin) === 'alive' && !isEngineGone(state, origin));
  return row && taskName(state, row.id);
}

/** Returns why it is too early to call the release good, or null. */
export function whyAwaitingProbe(state: State, service: Service): string | null {
  const task = unprobedTask(state, service);
  if (task) return `requesting the front page of ${task}`;
  return (
    unlistenedRoutePorts(state, service).find((one) => one.listensElsewhere && !one.isLasting)?.text ?? null
  );
}

function answerText({ status, to }: FrontPageResponse, answers: string, redirects: string): string {
  const result = status === NO_HTTP_STATUS ? `${answers} nothing` : `${answers} ${status}`;
  if (to === undefined) return result;
  return `${redirects} to ${to}${status >= 200 && status < 400 ? '' : `, which ${result}`}`;
}

/** A page that denied access and now answers may have lost its protection. */
const hasRecovered = (before: FrontPageResponse, { status }: FrontPageResponse): boolean =>
  before.status >= 400 && !deniesAccess(before.status) && status >= 200 && status < 300;

/** Silence says nothing while the task may still be starting. */
function tellingResults(state: State, { spec }: Service, { claim, results }: ProbedTask) {
  const periodMs = nanosToMs(spec.TaskTemplate.ContainerSpec.Healthcheck?.StartPeriod);
  const isStarting = claimAgeMs(state, claim) < state.config.tunables.startDeadlineMs + periodMs;
  return results.filter(({ answer }) => !isStarting || answer.status !== NO_HTTP_STATUS);
}

/**
 * Describes how the front pages answer differently since the release. Flawed answers are left out, since they
 * are reported as problems.
 */
export function frontPageDifferences(state: State, service: Service): string[] {
  const results = probedTasks(state, service).flatMap((task) => tellingResults(state, service, task));
  const ofPages = results.flatMap(({ page, answer, before }) => {
    if (answer.flaw) return [];
    const asked = page.route
      ? `GET ${page.name}${page.route.path}/`
      : `GET / at port ${page.port} of ${service.name}`;
    const now = answerText(answer, 'answers', 'redirects');
    if (before)
      return isSamePageResponse(before, answer) || hasRecovered(before, answer)
        ? []
        : `${asked} ${answerText(before, 'answered', 'redirected')}, and now ${now}`;
    if (!page.route || answer.status !== 400) return [];
    return `${asked} ${now}: if that is not intended, add ${page.name} to the host names that ${service.name} allows`;
  });
  const silent = unlistenedRoutePorts(state, service).find((one) => !one.listensElsewhere && !one.isLasting);
  return [...new Set(ofPages), ...(silent ? [silent.text] : [])];
}

/** Says whether the applications behind a domain serve its visitors. The agent adds what the proxies say. */
export function domainReadiness(state: State, domain: Domain): 'ready' | 'waiting' | 'failed' {
  const services = [...new Set(domain.routes.map(({ service }) => service))];
  const closed = services
    .flatMap((one) => unlistenedRoutePorts(state, one))
    .filter(({ route }) => route.name === domain.name);
  const checks = [routeWithoutTaskProblem, domainUnreachableProblem, failingRequestsProblem];
  const hasProblem = checks.some((check) => check(state, domain)?.severity === 'critical');
  if (hasProblem || closed.some(({ isLasting }) => isLasting)) return 'failed';
  return closed.length > 0 || services.some((one) => unprobedTask(state, one)) ? 'waiting' : 'ready';
}
