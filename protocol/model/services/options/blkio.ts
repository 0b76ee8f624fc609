import { integer, list, object, text } from '../../../base/wire/shape.ts';
import { createLabelOption } from './created.ts';
import type { SpecOption } from './option.ts';

interface OfDevice {
  Path: string;
}
const requirements = (devices: OfDevice[]) => devices.map(({ Path }) => `path:${Path}` as const);

const rates = (name: string): SpecOption<(OfDevice & { Rate: number })[]> =>
  createLabelOption<(OfDevice & { Rate: number })[]>(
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
export const blkioOptions = [
  createLabelOption('HostConfig.BlkioWeight', weight, 'blkio_config', { reach: 'stack' }),
  createLabelOption(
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
