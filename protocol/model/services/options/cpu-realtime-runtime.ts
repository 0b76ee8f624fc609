import { integer } from '../../../base/wire/shape.ts';
import { createLabelOption } from './created.ts';

/** Microseconds of each `CpuRealtimePeriod`. */
export const cpuRealtimeRuntimeOption = createLabelOption(
  'HostConfig.CpuRealtimeRuntime',
  integer(),
  'cpu_rt_runtime',
);
