/** Finds the container ports of tasks whose version had other ones than the service has now (rule E3). */

import type { ClaimEntry } from '../../auction/claims/order.ts';
import type { PortConfig } from '../../base/contract/spec.ts';
import { routeKey } from '../../base/formats/route.ts';
import type { State } from '../../base/state.ts';
import { portsOf, type Service } from '../../model/services/read.ts';
import { specWithOwnPorts } from '../../model/services/version-ports.ts';
import { servedRoutes } from '../domains/access/names.ts';

export interface OwnPorts {
  /** the service's published ports, with the container ports of this task */
  ports: readonly PortConfig[];
  /** the task's port for each port of the service's domains, where they differ */
  routed?: Record<number, number>;
}

export function ownPorts(state: State, service: Service, { row, body }: ClaimEntry): OwnPorts {
  const { spec } = service;
  const own = specWithOwnPorts(state, service, row.group);
  if (own === spec) return { ports: portsOf(spec) };
  const ports = portsOf(spec).map((port) => {
    const former = portsOf(own).flatMap((one) => (portKey(one) === portKey(port) ? one.TargetPort : []));
    const listening = port.Protocol === 'udp' ? [] : body.listening;
    return { ...port, TargetPort: choosePort(port.TargetPort, former, listening) };
  });
  const found: OwnPorts = { ports };
  for (const [port, routes] of Map.groupBy(servedRoutes(spec), (route) => route.port)) {
    const keys = routes.map(routeKey);
    const former = servedRoutes(own).flatMap((route) => (keys.includes(routeKey(route)) ? route.port : []));
    const chosen = choosePort(port, former, body.listening);
    if (chosen !== port) found.routed = { ...found.routed, [port]: chosen };
  }
  return found;
}

const portKey = ({ PublishedPort = 0, Protocol = 'tcp' }: PortConfig) => `${PublishedPort}/${Protocol}`;

/** If a task listens on the present port and not on its former one, the former one was a mistake. */
function choosePort(present: number, former: number[], listening: number[] = []): number {
  const [own = present] = former;
  const isCorrected = listening.includes(present) && !listening.includes(own);
  return isCorrected || former.includes(present) ? present : own;
}
