import type { ContainerPlan } from '../../../../protocol/base/engine.ts';
import type { Labels } from '../owner.ts';

/**
 * Names of one or two labels (`db`, `db.shop`) are first tried with the search domains, because other
 * resolvers of the container may know them too. Docker's own networks do not get this option: their resolver
 * would then answer "no data" for every short name, and programs without search domains, such as nginx, would
 * find no service.
 */
const MESH_FIRST = 'ndots:2';

/**
 * No container has this name. A link to it makes Docker's resolver pass the linked name on to the mesh's DNS.
 */
export const DUMMY_LINK_TARGET = 'shoal.nobody';

/**
 * The plan as the body of Docker's create call. Values that the plan leaves out come from the image and the
 * engine. shoal's own values are written last, so that no option of a service can replace them.
 */
export function containerCreateBody(plan: ContainerPlan, labels: Labels): Record<string, unknown> {
  const keys = plan.ports.map(({ target, protocol }) => `${target}/${protocol}`);
  const { HostConfig, platform, ...options } = plan.options;
  const given = HostConfig?.['DnsOptions'];
  const dnsOptions = Array.isArray(given) ? given : [];
  return {
    ...options,
    Image: plan.image,
    Entrypoint: plan.command,
    Cmd: plan.args,
    Env: plan.env,
    Labels: labels,
    ExposedPorts: Object.fromEntries(keys.map((key) => [key, {}])),
    NetworkingConfig: attachment(plan),
    // Engines before Docker 25 read the hardware address only here.
    ...(plan.attach?.mac && { MacAddress: plan.attach.mac }),
    HostConfig: {
      ...HostConfig,
      // The agent decides about restarts (rule C11). An engine that restarts containers would work against
      // it.
      RestartPolicy: { Name: 'no' },
      PortBindings: portBindings(plan, HostConfig?.['PortBindings']),
      NetworkMode: plan.attach?.network ?? HostConfig?.['NetworkMode'],
      Dns: plan.dns,
      DnsSearch: plan.dnsSearch,
      DnsOptions: [...(plan.dnsSearch.length > 0 && !plan.attach ? [MESH_FIRST] : []), ...dnsOptions],
    },
  };
}

function attachment({ attach }: ContainerPlan): Record<string, unknown> | undefined {
  if (!attach) return undefined;
  const { network, address, mac, leftNames = [] } = attach;
  const endpoint = {
    ...(address !== undefined && { IPAMConfig: { IPv4Address: address } }),
    ...(mac !== undefined && { MacAddress: mac }),
    Links: leftNames.map((name) => `${DUMMY_LINK_TARGET}:${name}`),
  };
  return { EndpointsConfig: { [network]: endpoint } };
}

type Bindings = Record<string, { HostIp?: string; HostPort: string }[]>;

/**
 * A container port may be published several times. With an empty HostPort the engine chooses the number.
 * `bound` has the ports that are published on specific host addresses only.
 */
function portBindings({ ports }: ContainerPlan, bound: unknown): Bindings {
  const narrow = Object(bound) as Bindings;
  const bindings: Bindings = {};
  for (const { target, protocol, published } of ports) {
    const key = `${target}/${protocol}`;
    const open = { HostPort: published === 0 ? '' : String(published) };
    const same = narrow[key]?.filter(({ HostPort }) => HostPort === open.HostPort) ?? [];
    bindings[key] = [...(bindings[key] ?? []), ...(same.length > 0 ? same : [open])];
  }
  return bindings;
}
