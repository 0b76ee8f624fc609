/**
 * Reads how many replicas a service with `autoscale` has now. That count is no part of its specification
 * (rule U23).
 */

import type { AutoscaleInfo } from '../../base/contract/services.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { MIN_TARGET_CPUS, readAutoscaleLabel } from '../../base/formats/autoscale.ts';
import { AUTOSCALE_LABEL, CREATE_OPTIONS_LABEL } from '../../base/formats/labels.ts';
import { type Slot, slotIndex } from '../../base/slot.ts';
import { hlcWall, isoText } from '../../base/time.ts';
import { dictionary, integer, object, optional, readIfValid } from '../../base/wire/shape.ts';
import type { Table } from '../../rows/records/table.ts';
import { parseCreateLabel } from './options/created.ts';
import { modeOf, replicasOf } from './parts.ts';
import { serviceRows } from './rows.ts';

/** Hosts report no events and no lost edits for groups that begin with `Former.`. */
export const AUTOSCALE_GROUP = 'Former.count';

/** The default target, as a share of the one core that a single thread can use, or of a lower limit. */
const DEFAULT_SHARE = 0.6;

/** In microseconds, as the kernel has it. */
const DEFAULT_CPU_PERIOD = 100_000;

const shape = object({
  count: integer(),
  /** the stamps of the counts that the writer had read, by their hosts */
  seen: dictionary(integer(), 10_000),
  /** the count before, and the mean use of a replica; absent if a command has written the row */
  change: optional(object({ from: integer(), cpuMille: integer() })),
});
export type AutoscaleCount = ReturnType<typeof shape>;

export const autoscaleCounts = (table: Table, id: string) =>
  serviceRows(table, id).flatMap(({ row, body }) => {
    const stored = row.group === AUTOSCALE_GROUP && readIfValid(shape, body.value, AUTOSCALE_GROUP);
    return stored ? { ...stored, row } : [];
  });

/** Of counts whose writers have not read each other, as in a partition, the highest one wins. */
function winningCount(table: Table, id: string) {
  const all = autoscaleCounts(table, id);
  const unread = all.filter(({ row }) => all.every(({ seen }) => (seen[row.origin] ?? 0) < row.hlc));
  return unread.sort((a, b) => b.count - a.count || b.row.hlc - a.row.hlc)[0];
}

/** Infinite for a service without a limit. */
export function cpuLimitOf({ TaskTemplate }: ServiceSpec): number {
  const created = parseCreateLabel(TaskTemplate.ContainerSpec.Labels?.[CREATE_OPTIONS_LABEL]);
  const { CpuQuota, CpuPeriod, CpusetCpus } = Object(created?.['HostConfig']);
  const limits = [
    (TaskTemplate.Resources?.Limits?.NanoCPUs ?? 0) / 1e9,
    CpuQuota / (CpuPeriod || DEFAULT_CPU_PERIOD),
    typeof CpusetCpus === 'string' ? coresInSet(CpusetCpus) : 0,
  ];
  return Math.min(...limits.filter((cores) => cores > 0));
}

/** Counts the cores of a text such as `0-3,6`. */
const coresInSet = (text: string): number =>
  text.split(',').reduce((count, range) => {
    const [first = 0, last = first] = range.split('-').map(Number);
    return count + last - first + 1;
  }, 0);

export function readAutoscale(table: Table, id: string, spec: ServiceSpec): AutoscaleInfo | undefined {
  const label = spec.Labels?.[AUTOSCALE_LABEL];
  const setting = label !== undefined && modeOf(spec) === 'replicated' && readAutoscaleLabel(label);
  if (!setting) return undefined;
  const min = replicasOf(spec);
  // `shoal scale` may go above the file's `max`.
  const max = Math.max(min, setting.max);
  const usual = Math.round(1000 * DEFAULT_SHARE * Math.min(1, cpuLimitOf(spec))) / 1000;
  const cpus = setting.cpus ?? Math.max(usual, MIN_TARGET_CPUS);
  const stored = winningCount(table, id);
  const count = clampReplicas({ min, max }, stored?.count ?? min);
  if (!stored?.change || stored.count !== count) return { min, max, cpus, count, lastChange: null };
  const { from, cpuMille } = stored.change;
  const lastChange = { at: isoText(hlcWall(stored.row.hlc)), from, usedCpus: cpuMille / 1000 };
  return { min, max, cpus, count, lastChange };
}

export const clampReplicas = ({ min, max }: Pick<AutoscaleInfo, 'min' | 'max'>, count: number): number =>
  min === 0 ? 0 : Math.max(min, Math.min(max, count));

export const isAutoscaledReplica = ({ autoscale }: { autoscale?: AutoscaleInfo }, slot: Slot): boolean =>
  autoscale !== undefined && Number(slotIndex(slot)) > autoscale.min;
