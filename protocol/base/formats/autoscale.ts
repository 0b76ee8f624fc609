/** Reads and writes the label that lets the replicas of a service follow its load. */

import { MAX_REPLICAS } from './spec.ts';

export interface AutoscaleSetting {
  max: number;
  /** the cores that each replica should use; absent: the default */
  cpus?: number | undefined;
}

/** An idle program uses a few thousandths of a core, which must not count as load. */
export const MIN_TARGET_CPUS = 0.01;

export const autoscaleLabel = ({ max, cpus }: AutoscaleSetting): string =>
  cpus === undefined ? `max=${max}` : `max=${max},cpus=${cpus}`;

/** Returns null if the text is not of the form that `autoscaleLabel` writes. */
export function readAutoscaleLabel(text: string): AutoscaleSetting | null {
  const [, max, cpus] = /^max=([1-9]\d*)(?:,cpus=(\d{1,4}(?:\.\d{1,9})?))?$/.exec(text) ?? [];
  if (max === undefined || Number(max) > MAX_REPLICAS || Number(cpus) < MIN_TARGET_CPUS) return null;
  return { max: Number(max), cpus: cpus === undefined ? undefined : Number(cpus) };
}
