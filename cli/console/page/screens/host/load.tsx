/** The load of a host beside what its tasks have reserved, and its last sign of life. */

import type { HostInfo } from '../../../../../protocol/base/contract/api.ts';
import { formatBytes } from '../../../../../protocol/base/text/bytes.ts';
import { freshness, heardAtMs } from '../../connection/index.ts';
import { Age, Bar, count, percent } from '../../parts/index.ts';

export const cores = (nanoCpus: number): string => count(Math.round(nanoCpus / 1e7) / 100, 'core');

export function LoadBars({ host, isBrief }: { host: HostInfo; isBrief?: boolean }) {
  const { load, nanoCpus, memoryBytes, reserved = { nanoCpus: 0, memoryBytes: 0 } } = host;
  if (!load)
    return (
      <span class="muted">
        {host.state === 'alive' ? 'No load reported yet' : 'Not known while the host does not answer'}
      </span>
    );
  const text = (mille: number, whole: string, taken: string) =>
    isBrief ? percent(mille) : `${percent(mille)} of ${whole} used · ${taken} reserved`;
  return (
    <>
      <Bar
        label="CPU"
        share={load.cpuMille / 1000}
        reserved={reserved.nanoCpus / nanoCpus}
        text={text(load.cpuMille, cores(nanoCpus), cores(reserved.nanoCpus))}
      />
      <Bar
        label="Memory"
        share={load.memoryMille / 1000}
        reserved={reserved.memoryBytes / memoryBytes}
        text={text(load.memoryMille, formatBytes(memoryBytes), formatBytes(reserved.memoryBytes))}
      />
      {!isBrief && load.disk && (
        <Bar
          label="Fullest disk"
          share={load.disk.usedMille / 1000}
          text={`${percent(load.disk.usedMille)} used${load.disk.isFull ? ' · too full for new tasks' : ''}`}
        />
      )}
    </>
  );
}

export function LastHeard({ host }: { host: HostInfo }) {
  const msAgo = freshness.value?.hosts.find(({ id }) => id === host.id)?.heardMsAgo ?? null;
  if (msAgo === null) return <span>Not reached since {freshness.value?.host} started</span>;
  return (
    <span>
      Last reached <Age at={heardAtMs.value! - msAgo} />
    </span>
  );
}
