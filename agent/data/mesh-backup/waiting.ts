/** Finds the restored services that cannot start until an operator acts. */

import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { BUILT_IMAGE_ID_LABEL } from '../../../protocol/base/formats/labels.ts';
import type { LocalApi } from '../../between/operations/own-routes.ts';

/** Placement filters whose refusal lasts until an operator acts. */
const LASTING = ['data', 'constraint'];

/**
 * Returns the reason for each blocked service, by its name. `liveHosts`: the number of hosts that are alive.
 */
export async function blockedServices(
  routes: LocalApi,
  specs: readonly ServiceSpec[],
  liveHosts: number,
): Promise<Map<string, string>> {
  const reasons = new Map<string, string>();
  if (specs.length === 0) return reasons;
  const { data: all } = await routes.call('GET /tasks');
  for (const spec of specs) {
    const tasks = all.filter(({ service }) => service === spec.Name);
    const hasPending = tasks.some(({ state }) => state === 'pending');
    const hasNotStarted = tasks.length > 0 && tasks.every(({ containerId }) => containerId === null);
    const reason =
      (hasPending ? await whyNowhere(routes, spec.Name, liveHosts) : undefined) ??
      (hasNotStarted ? await whyNoImage(routes, spec) : undefined);
    if (reason) reasons.set(spec.Name, reason);
  }
  return reasons;
}

async function whyNowhere(routes: LocalApi, target: string, liveHosts: number): Promise<string | undefined> {
  const { data } = await routes.call('GET /why/:target', { params: { target } });
  const stuck = data.find(
    ({ state, refused }) =>
      state === 'pending' && refused.filter(({ filter }) => LASTING.includes(filter)).length >= liveHosts,
  );
  return stuck?.message ?? undefined;
}

async function whyNoImage(routes: LocalApi, { TaskTemplate }: ServiceSpec): Promise<string | undefined> {
  const { Image: image, Labels } = TaskTemplate.ContainerSpec;
  if (Labels?.[BUILT_IMAGE_ID_LABEL] === undefined) return undefined;
  const { data } = await routes.call('GET /images/:image', { params: { image } });
  return data.isHere
    ? undefined
    : 'the image was built locally and is not in any backup: run `shoal deploy --build` in its project';
}
