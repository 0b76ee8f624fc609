/**
 * The anonymous volumes of fake containers. Fake images declare none, so only mounts without a source count.
 */
import { hash } from 'node:crypto';
import type { AnonymousVolume, ContainerPlan } from '../../../../protocol/base/engine.ts';
import { isAnonymousMount } from '../../../../protocol/model/services/options/mounts.ts';

export function anonymousVolumesIn({ name, options, unnamed }: Partial<ContainerPlan>): AnonymousVolume[] {
  const mounts = options?.HostConfig?.['Mounts'];
  return (Array.isArray(mounts) ? mounts : []).filter(isAnonymousMount).map(
    ({ Target: path }) =>
      unnamed?.inherited.find((one) => one.path === path) ?? {
        path,
        volume: hash('sha256', `${name} ${path}`),
        isKept: unnamed?.mayKeep === true,
      },
  );
}
