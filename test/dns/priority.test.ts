/** The settings that the DNS thread requests from Linux, so that busy threads beside it delay no answer. */
import { release } from 'node:os';
import { expect, test } from 'vitest';
import { shortenTimeSlice } from '../../agent/drivers/dns/time-slice.ts';

const [major = 0, minor = 0] = release().split('.').map(Number);
const isSupported = process.platform === 'linux' && ['x64', 'arm64'].includes(process.arch);

test.skipIf(!isSupported || major < 6 || (major === 6 && minor < 12))(
  'the DNS thread gets time slices of a tenth of a millisecond',
  async () => {
    expect(await shortenTimeSlice()).toBe(100_000n);
  },
);
