/**
 * Compares a stopped container with those parts of its plan that can change within one version of its service
 * (rule C70).
 */
import { posix } from 'node:path';
import type { ContainerPlan } from '../../../../protocol/base/engine.ts';
import { JOINED_CONTAINERS_LABEL } from '../../../../protocol/base/formats/labels.ts';
import type { InspectedMounts } from './anonymous.ts';
import { type DockerApi, DockerFailed } from './connection.ts';
import { inspectImage } from './image.ts';

interface Inspected extends InspectedMounts {
  HostConfig: InspectedMounts['HostConfig'] & { Dns?: string[] | null };
  NetworkSettings: { Networks: Record<string, { IPAMConfig?: { IPv4Address?: string } | null }> };
}

const clean = (path: string): string => posix.resolve('/', path);

const hasMount = ({ Mounts }: Inspected, source: string, target: string): boolean =>
  (Mounts ?? []).some(
    ({ Name, Source = '', Destination }) =>
      clean(Destination) === clean(target) && (Name === source || clean(Source) === clean(source)),
  );

/** Throws a one-line error if the container no longer matches its plan, so that the task needs a new one. */
export async function assertMatchesPlan(
  connection: DockerApi,
  id: string,
  plan: ContainerPlan,
  ms: number,
): Promise<void> {
  const { name, attach, labels, options } = plan;
  const found = await connection.call<Inspected>(`show container ${name}`, ms, (docker) =>
    docker.getContainer(id).inspect(),
  );
  if (attach && found.NetworkSettings.Networks[attach.network]?.IPAMConfig?.IPv4Address !== attach.address)
    throw new DockerFailed('its address is no longer available');
  if (found.Config.Labels?.[JOINED_CONTAINERS_LABEL] !== labels[JOINED_CONTAINERS_LABEL])
    throw new DockerFailed('the container whose network, processes or volumes it shares was replaced');
  const [resolver] = plan.dns;
  if (resolver !== undefined && !found.HostConfig.Dns?.includes(resolver))
    throw new DockerFailed('its DNS server has another address by now');
  const image = await inspectImage(connection, plan.image, ms);
  if (image && image.Id !== found.Image) throw new DockerFailed(`${plan.image} is another image by now`);
  const mounts = options.HostConfig?.['Mounts'];
  for (const { Source, Target } of Array.isArray(mounts) ? mounts : [])
    if (Source && !hasMount(found, Source, Target))
      throw new DockerFailed(`it does not have ${Source} at ${Target}`);
}
