import { integer, list, object, text } from '../../../base/wire/shape.ts';
import { created } from './created.ts';
import type { Option } from './option.ts';

interface OfDevice {
  Path: string;
}
const requirements = (devices: OfDevice[]) => devices.map(({ Path }) => `path:${Path}` as const);

const rates = (name: string): Option<(OfDevice & { Rate: number })[]> =>
  created<(OfDevice & { Rate: number })[]>(
    `HostConfig.${name}`,
    list(object({ Path: text(4_096), Rate: integer() })),
    'blkio_config',
    {
      requirements,
      reach: 'mesh',
    },
  );

const weight = integer(0, 1_000);

/** Shares and limits of the bandwidth of disks. */
export const blkio = [
  created('HostConfig.BlkioWeight', weight, 'blkio_config', { reach: 'stack' }),
  created(
    'HostConfig.BlkioWeightDevice',
    list(object({ Path: text(4_096), Weight: weight })),
    'blkio_config',
    { requirements, reach: 'mesh' },
  ),
  rates('BlkioDeviceReadBps'),
  rates('BlkioDeviceWriteBps'),
  rates('BlkioDeviceReadIOps'),
  rates('BlkioDeviceWriteIOps'),
];
