/** Reads `blkio_config` of a service: how its tasks share the bandwidth of disks. */
import type { ServiceDraft } from '../draft.ts';
import type { Value } from '../read/tree.ts';
import { readBytes, readCount, readInteger, readList, readText, reject, type Scope } from '../read/values.ts';
import { createOption, field, honoured, type Key, type Keys, readKeys } from './key.ts';

const readWeight = (value: Value, scope: Scope): number | undefined =>
  readInteger(value, scope, 10, 1_000, 'a weight from 10 to 1000');

interface OfDevice {
  Path?: string;
  Rate?: number;
  Weight?: number;
}

const WEIGHT_KEYS: Keys<OfDevice> = {
  path: field('Path', readText),
  weight: field('Weight', readWeight),
};

/** A rate in bytes has a unit, as in `12mb`. */
const rateKeys = (read: typeof readBytes): Keys<OfDevice> => ({
  path: field('Path', readText),
  rate: field('Rate', read),
});

const devices =
  (keys: Keys<OfDevice>) =>
  (value: Value, scope: Scope): OfDevice[] | undefined =>
    readList(value, scope, 'devices', (item, inner) => {
      const draft: OfDevice = {};
      readKeys(keys, item, draft, inner);
      if (Object.keys(draft).length === 2) return draft;
      return reject(item, inner, `expected ${Object.keys(keys).join(' and ')}`);
    });

const BLKIO_KEYS: Keys<ServiceDraft> = {
  device_read_bps: createOption('HostConfig.BlkioDeviceReadBps', devices(rateKeys(readBytes))),
  device_read_iops: createOption('HostConfig.BlkioDeviceReadIOps', devices(rateKeys(readCount))),
  device_write_bps: createOption('HostConfig.BlkioDeviceWriteBps', devices(rateKeys(readBytes))),
  device_write_iops: createOption('HostConfig.BlkioDeviceWriteIOps', devices(rateKeys(readCount))),
  weight: createOption('HostConfig.BlkioWeight', readWeight),
  weight_device: createOption('HostConfig.BlkioWeightDevice', devices(WEIGHT_KEYS)),
};

export const SERVICE_BLKIO: Key<ServiceDraft> = honoured((value, draft, scope) =>
  readKeys(BLKIO_KEYS, value, draft, scope),
);
