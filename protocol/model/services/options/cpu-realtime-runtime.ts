import { integer } from '../../../base/wire/shape.ts';
import { created } from './created.ts';

/** Microseconds of each `CpuRealtimePeriod`. */
export const cpuRealtimeRuntime = created('HostConfig.CpuRealtimeRuntime', integer(), 'cpu_rt_runtime');
