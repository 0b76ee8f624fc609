/**
 * Compares the ports of a service's domains and its published ports with those that its tasks listen on
 * (rule C32).
 */

import { SUCCESSOR_LISTEN_MS } from '../../auction/placement/release-claim.ts';
import type { SlotView } from '../../auction/slots/slots.ts';
import { taskName } from '../../auction/slots/task-name.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { DOMAINS_LABEL } from '../../base/formats/labels.ts';
import { NO_HTTP_STATUS } from '../../base/formats/probed.ts';
import { type DomainRoute, routeKey, routeText } from '../../base/formats/route.ts';
import { mayServeHttp, usuallyServesHttp } from '../../base/formats/web-port.ts';
import { MAX_LISTEN_PORTS } from '../../base/reasons/reason.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { type Millis, nanosToMs } from '../../base/time.ts';
import { clampToPast } from '../../membership/verdict/past.ts';
import { isOnMeshNetwork } from '../../model/services/options/network-mode.ts';
import { hasCustomRuntime } from '../../model/services/options/runtime.ts';
import { portsOf, type Service } from '../../model/services/read.ts';
import { routesOf } from '../../model/services/routes.ts';
import { domainsAddedByCommand } from '../../network/domains/routes.ts';
import { type ProbedTask, probedTasks } from './probed.ts';

/** A program that listens nowhere yet may only be slow. */
const MAX_SILENT_START_MS = 300_000;

interface ClosedPort {
  route: DomainRoute;
  listensElsewhere: boolean;
  /** the time for the task's start is over */
  isLasting: boolean;
  text: string;
}

export function unlistenedRoutePorts(state: State, service: Service, views?: SlotView[]): ClosedPort[] {
  const routes = routesOf(service.spec).filter(({ redirect }) => redirect === null);
  if (routes.length === 0) return [];
  return probedTasks(state, service, views).flatMap((task) => {
    const { listening, since } = task.claim.body;
    const listensElsewhere = listening !== undefined;
    return routes
      .filter(({ port }) => isClosed(service, task, port))
      .map((route) => ({
        route,
        listensElsewhere,
        isLasting: state.wall - clampToPast(state, since) >= startMs(state, service, listensElsewhere),
        text: `nothing is listening on port ${route.port} of ${taskName(state, task.claim.row.id)}${advice(service, route, listening)}`,
      }));
  });
}

/**
 * On a shared network, or with a runtime that has its own kernel, the agent only knows the ports that the
 * service names.
 */
export const canSeeListeningPorts = (spec: ServiceSpec): boolean =>
  isOnMeshNetwork(spec) && !hasCustomRuntime(spec);

/**
 * Names the published ports that a task does not use although it listens. Unused ports are common, so they
 * are no problem.
 */
export function unusedPortsWarning(state: State, service: Service): string | undefined {
  const published = portsOf(service.spec).filter(
    ({ Protocol, PublishedPort }) => Protocol !== 'udp' && PublishedPort,
  );
  for (const task of published.length > 0 ? probedTasks(state, service) : []) {
    const { row, body } = task.claim;
    const unused = published.filter(({ TargetPort }) => isClosed(service, task, TargetPort));
    if (!body.listening || unused.length === 0) continue;
    const ports = shortList(
      unused.map(({ PublishedPort, TargetPort }) => `${PublishedPort}:${TargetPort}`),
      3,
    );
    return `nothing answers at ${ports} yet, since ${taskName(state, row.id)} listens only on ${shortList(body.listening.map(String), 5)}`;
  }
  return undefined;
}

/**
 * The list of ports lags behind, and on a shared network it only has the named ones. So an answer to the
 * probe outweighs it.
 */
function isClosed({ spec }: Service, { claim, isAwaited, results }: ProbedTask, port: number): boolean {
  const { listening, hasNoPorts = false } = claim.body;
  const isMissing = listening ? listening.length < MAX_LISTEN_PORTS && !listening.includes(port) : hasNoPorts;
  if (!isMissing || isAwaited) return false;
  const tried = results.filter(({ page }) => page.port === port);
  return tried.length > 0
    ? tried.every(({ answer }) => answer.status === NO_HTTP_STATUS)
    : isOnMeshNetwork(spec);
}

function startMs(state: State, service: Service, listensElsewhere: boolean): Millis {
  const periodMs = nanosToMs(service.spec.TaskTemplate.ContainerSpec.Healthcheck?.StartPeriod);
  if (!listensElsewhere) return periodMs + MAX_SILENT_START_MS;
  return periodMs + (service.isRollback ? state.config.tunables.startDeadlineMs : SUCCESSOR_LISTEN_MS);
}

function advice(service: Service, route: DomainRoute, listening: number[] = []): string {
  const port = listening.find(usuallyServesHttp) ?? listening.find(mayServeHttp);
  if (port === undefined) return ': check the port, and that the program listens on 0.0.0.0';
  const corrected = routeText({ ...route, port });
  const fix = domainsAddedByCommand(service).includes(routeKey(route))
    ? `run \`${shoalCommand('domain', 'add', service.name, corrected)}\``
    : `write \`${DOMAINS_LABEL}: ${corrected}\``;
  return `, only on ${shortList(listening.map(String), 5)}: ${fix}, or raise start_period if it opens the port later`;
}
