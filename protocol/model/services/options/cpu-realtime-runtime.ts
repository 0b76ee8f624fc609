import { integer } from '../../../base/wire/shape.ts';
import { labelOption } from './created.ts';

/** Microseconds of each `CpuRealtimePeriod`. */
export const cpuRealtimeRuntimeOption = labelOption(
  'HostConfig.CpuRealtimeRuntime',
  integer(),
  'cpu_rt_runtime',
);
