/** Checks the services whose containers use the network, processes or volumes of another service. */
import { findDependencyCycle } from '../../../protocol/base/formats/depends-on.ts';
import type { ProjectDraft, ServiceDraft, ShareDraft } from '../draft.ts';
import { note, problem, type Report } from '../report.ts';

const KEYS = { networkMode: 'network_mode', pid: 'pid', ipc: 'ipc', volumesFrom: 'volumes_from' } as const;

export const sharesOf = (draft: ServiceDraft): { key: string; share: ShareDraft }[] =>
  (['networkMode', 'pid', 'ipc', 'volumesFrom'] as const).flatMap((name) =>
    [draft[name] ?? []].flat().map((share) => ({ key: KEYS[name], share })),
  );

/** False for a global job. */
const isGlobalService = ({ deploy }: ServiceDraft): boolean => deploy?.mode === 'global';

/** Returns one line that says why `name` cannot share a container of `service`, or undefined. */
const shareFault = (
  name: string,
  service: string,
  { services }: ProjectDraft,
  circle: ReadonlyMap<string, unknown>,
): string | undefined => {
  const other = services.get(service);
  if (!other) return `there is no service '${service}' in the file`;
  if (circle.get(name) === service)
    return `${service} and ${name} each need the other's container to start first; remove the reference from one of them`;
  const draft = services.get(name)!;
  return isGlobalService(draft) && !isGlobalService(other)
    ? `${service} has to be mode: global too`
    : undefined;
};

/**
 * Finds a cycle of services that need each other's containers. Maps each service to the next one in the
 * cycle.
 */
const cycleIn = ({ services }: ProjectDraft): Map<string, string | undefined> => {
  const circle = findDependencyCycle([...services.keys()], (name) => {
    const draft = services.get(name);
    return draft ? sharesOf(draft).flatMap(({ share }) => share.service ?? []) : [];
  });
  return new Map(circle?.slice(0, -1).map((name, at) => [name, circle[at + 1]]));
};

/** Options that Docker refuses for a container that uses another container's network. */
const OF_NETWORK = [
  ['ContainerSpec.Hostname', 'hostname'],
  ['ContainerSpec.Hosts', 'extra_hosts'],
  ['ContainerSpec.DNSConfig.Nameservers', 'dns'],
  ['ContainerSpec.DNSConfig.Search', 'dns_search'],
  ['ContainerSpec.DNSConfig.Options', 'dns_opt'],
] as const;

const checkNetwork = (name: string, draft: ServiceDraft, report: Report): void => {
  const { networkMode: share, networks, ports, options } = draft;
  if (!share) return;
  const key = `services.${name}`;
  if (networks?.size)
    problem(
      report,
      share.at,
      `${key}.network_mode`,
      'networks and network_mode cannot be combined; keep one',
    );
  if (share.service === undefined) {
    if (share.mode === 'bridge' || !ports?.length) return;
    const why = share.mode === 'host' ? 'its ports are open on the host itself' : 'it has no network';
    note(report, 'no-effect', share.at, `${key}.ports`, `no effect with network_mode: ${share.mode}: ${why}`);
    draft.ports = [];
    return;
  }
  const moved = [
    ...(ports?.length ? ['ports'] : []),
    ...OF_NETWORK.flatMap(([place, one]) => (options?.has(place) ? one : [])),
  ];
  for (const one of moved)
    problem(
      report,
      share.at,
      `${key}.${one}`,
      `move it to ${share.service}, since ${name} uses that service's network`,
    );
};

/**
 * Converts an external network named `host` into `network_mode: host`. Files for Swarm, which has no
 * `network_mode`, write it that way.
 */
const useHostNetwork = (draft: ServiceDraft, declared: ProjectDraft['networks']): void => {
  const [[network, { at }] = ['', draft], ...others] = draft.networks ?? [];
  const { external, name = network } = declared?.get(network) ?? {};
  if (!external || name !== 'host' || others.length > 0) return;
  draft.networkMode = { at, mode: 'host' };
  draft.networks = new Map();
};

export const resolveShares = (project: ProjectDraft, report: Report): void => {
  for (const draft of project.services.values()) useHostNetwork(draft, project.networks);
  const circle = cycleIn(project);
  for (const [name, draft] of project.services) {
    for (const { key, share } of sharesOf(draft)) {
      if (share.service === undefined) continue;
      const fault = shareFault(name, share.service, project, circle);
      if (fault !== undefined) problem(report, share.at, `services.${name}.${key}`, fault);
    }
    checkNetwork(name, draft, report);
    for (const { service } of draft.volumesFrom ?? [])
      restartOnlyOnFailure(project.services.get(service ?? ''));
  }
};

/**
 * Restarts the service only on failure, unless the file sets a policy. A container that only provides volumes
 * exits at once and must not restart for ever.
 */
const restartOnlyOnFailure = (draft: ServiceDraft | undefined): void => {
  if (draft && !draft.restart && !draft.deploy?.restart) draft.restart = { Condition: 'on-failure' };
};
