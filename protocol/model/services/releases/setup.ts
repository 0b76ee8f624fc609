/** Compares the containers of releases, and puts the specification of an earlier one together (rule C90). */

import type { PortConfig, ServiceSpec } from '../../../base/contract/spec.ts';
import { accessRuleText } from '../../../base/formats/access.ts';
import { routeKey, routeText } from '../../../base/formats/route.ts';
import {
  DEFAULT_ROUTE_PORT_LABEL,
  DOMAINS_LABEL,
  EFFECTIVE_ACCESS_LABEL,
} from '../../../base/formats/service-labels.ts';
import { sameValue } from '../../../base/wire/same.ts';
import type { ContainerSetup } from '../changes.ts';
import { isSameTemplate } from '../needs.ts';
import { ingressPortsOf, portsOf } from '../parts.ts';
import { containerPortsByAddress, portKey } from '../published.ts';
import { withReleaseSettings } from '../release-settings.ts';
import { routesInLabel } from '../routes.ts';
import { withSafeguardsFor } from '../safeguard-labels.ts';
import type { Release } from './record.ts';

export const setupOf = (spec: ServiceSpec): ContainerSetup => ({
  task: spec.TaskTemplate,
  hostPorts: portsOf(spec).filter(({ PublishMode }) => PublishMode === 'host'),
  shared: ingressPortsOf(spec),
});

export const isSameSetup = (a: ContainerSetup, b: ContainerSetup): boolean =>
  isSameTemplate(a.task, b.task) && sameValue(a.hostPorts, b.hostPorts);

/** True if at most `ForceUpdate` differs. That restarts containers but is no new version. */
export const isOnlyForceUpdate = (a: ContainerSetup, b: ContainerSetup): boolean =>
  isSameSetup({ ...a, task: { ...a.task, ForceUpdate: 0 } }, { ...b, task: { ...b.task, ForceUpdate: 0 } });

/** Gives a specification the containers of a version, and leaves its settings. */
export const withSetup = (spec: ServiceSpec, { task, hostPorts, shared }: ContainerSetup): ServiceSpec => {
  const isOwn = (port: PortConfig): boolean =>
    hostPorts.some((one) => one.PublishedPort === port.PublishedPort && one.Protocol === port.Protocol);
  // Keep the present ports that are open on every host, since they may be newer than this version. Leave out
  // ports that this version's containers publish themselves.
  const present = ingressPortsOf(spec).filter((port) => !isOwn(port));
  const others = present.length > 0 ? present : (shared ?? []);
  return {
    ...withSafeguardsFor(spec, task),
    TaskTemplate: task,
    EndpointSpec: { ...spec.EndpointSpec, Ports: [...others, ...hostPorts] },
  };
};

/**
 * Returns the specification of a version. `present` supplies what belongs to the service rather than to a
 * version, such as its replicas and its protection.
 */
export function specOfVersion(present: ServiceSpec, version: Release): ServiceSpec {
  const containers = withSetup(present, version);
  const whole = withReleaseSettings(containers, version.settings);
  return version.isWhole ? whole : withContainerPorts(containers, whole);
}

/** An earlier release keeps its own access rule if the service has none any more. */
export function withFormerAccessRule(spec: ServiceSpec, rule: string | undefined): ServiceSpec {
  if (rule === undefined || accessRuleText(spec) !== undefined) return spec;
  return { ...spec, Labels: { ...spec.Labels, [EFFECTIVE_ACCESS_LABEL]: rule } };
}

/**
 * Points the present addresses to the container ports of a version without `isWhole`. That
 * version's own addresses do not return, since they were closed at that time, and may have another owner by
 * now.
 */
function withContainerPorts(present: ServiceSpec, own: ServiceSpec): ServiceSpec {
  const ownPorts = containerPortsByAddress(own);
  const moved = new Map<number, number | undefined>();
  for (const [address, port] of containerPortsByAddress(present))
    moved.set(port, moved.get(port) ?? ownPorts.get(address));
  if ([...moved].every(([port, former = port]) => former === port)) return present;
  const portAt = (address: string, port: number): number => ownPorts.get(address) ?? moved.get(port) ?? port;
  const leadBack = (port: PortConfig): PortConfig =>
    port.PublishMode === 'host' ? port : { ...port, TargetPort: portAt(portKey(port), port.TargetPort) };
  const Labels = { ...present.Labels };
  const routes = routesInLabel(Labels[DOMAINS_LABEL]).map((route) => ({
    ...route,
    port: route.port && portAt(routeKey(route), route.port),
  }));
  if (routes.length > 0) Labels[DOMAINS_LABEL] = routes.map(routeText).join(', ');
  const defaultPort = moved.get(Number(Labels[DEFAULT_ROUTE_PORT_LABEL]));
  if (defaultPort !== undefined) Labels[DEFAULT_ROUTE_PORT_LABEL] = String(defaultPort);
  return {
    ...present,
    Labels,
    EndpointSpec: { ...present.EndpointSpec, Ports: portsOf(present).map(leadBack) },
  };
}
