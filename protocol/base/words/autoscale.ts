/** The words for a service whose replicas follow its load, which the commands and the console share. */

import type { AutoscaleChange, AutoscaleInfo } from '../contract/services.ts';

function coresText(cpus: number): string {
  const rounded = Number(cpus.toFixed(cpus < 0.1 ? 3 : 2));
  return `${rounded} ${rounded === 1 ? 'core' : 'cores'}`;
}

/** Returns the autoscale bounds that follow a replica count, as in `5/5 (auto 2-8)`. */
export const autoscaleSuffix = (info: AutoscaleInfo | undefined): string =>
  info && info.min > 0 ? ` (auto ${info.min}-${info.max})` : '';

export const describeScaling = (from: number, to: number): string =>
  `${to > from ? 'grew' : 'shrank'} from ${from} to ${to}`;

export const describeScalingCause = ({ usedCpus }: Pick<AutoscaleChange, 'usedCpus'>): string =>
  `replicas used ${coresText(usedCpus)} each`;

export function describeLastScaling(info: AutoscaleInfo | undefined): string | null {
  if (!info?.lastChange) return null;
  const { from, at } = info.lastChange;
  const time = `${at.slice(0, 10)} ${at.slice(11, 16)} UTC`;
  return `${describeScaling(from, info.count)} at ${time}: ${describeScalingCause(info.lastChange)}`;
}

/** Describes the autoscaling of a service, in words that follow its name. */
export function autoscaleText(info: AutoscaleInfo): string {
  const { min, max, cpus } = info;
  if (min === 0) return 'does not follow its load while it is scaled to 0';
  const rule = `runs ${min} to ${max} replicas, with a target of ${coresText(cpus)} each`;
  const last = describeLastScaling(info);
  return last === null ? rule : `${rule}. It ${last}`;
}
