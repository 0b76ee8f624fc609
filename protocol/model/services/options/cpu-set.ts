import { matching } from '../../../base/wire/shape.ts';
import { createLabelOption } from './created.ts';

const cores = matching(1_000, /^\d+(-\d+)?(,\d+(-\d+)?)*$/, 'numbers of cores, such as 0-3 or 0,2');

export const cpuSetOption = createLabelOption('HostConfig.CpusetCpus', cores, 'cpuset', { reach: 'stack' });
