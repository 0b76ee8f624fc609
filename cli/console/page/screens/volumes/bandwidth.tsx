/** The bandwidth limit of a move or a drain. */
import { Field } from '../../parts/index.ts';

const MIB = 1024 ** 2;
const LIMITS = [1, 5, 10, 25, 50, 100, 250];

/** `limit` is in MiB a second; 0: none. */
export const limitBody = (limit: number) => (limit > 0 ? { bytesPerSecond: limit * MIB } : {});
export const limitFlags = (limit: number): string[] => (limit > 0 ? ['--bwlimit', `${limit}M`] : []);

export const BandwidthField = ({ limit, onChange }: { limit: number; onChange: (limit: number) => void }) => (
  <Field label="Bandwidth limit">
    <select value={limit} onChange={({ currentTarget }) => onChange(Number(currentTarget.value))}>
      <option value={0}>none</option>
      {LIMITS.map((one) => (
        <option key={one} value={one}>
          {one} MiB/s
        </option>
      ))}
    </select>
  </Field>
);
