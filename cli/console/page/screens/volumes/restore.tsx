/** Asks before a lost volume is restored from its backup, and shows how far that is. */

import type { RestoredVolume } from '../../../../../protocol/base/contract/recover.ts';
import type { VolumeInfo } from '../../../../../protocol/base/contract/volume-info.ts';
import { formatUtc } from '../../../../../protocol/base/words/volume-info.ts';
import { mesh } from '../../connection/index.ts';
import { beginOperation } from '../../connection/operation.ts';
import { ConfirmPlanned, Notice } from '../../parts/index.ts';
import { isRunningOn, OperationNotice, useOperations } from '../../parts/operations.tsx';
import { homeState } from './protection.tsx';

/** The host that the agent has found for the backup. An older copy there is set aside. */
function targetOf({ recoveries, copies }: VolumeInfo): { host?: string; overwrite?: boolean } {
  const id = recoveries?.find(({ kind }) => kind === 'backup')?.host;
  const host = mesh.value?.hosts.find((one) => one.id === id)?.name;
  return { host, overwrite: copies.some(({ hostId }) => hostId === id) };
}

interface RestoreProps {
  volume: VolumeInfo;
  /** ISO time of the newest backup that this mesh knows */
  at: string | undefined;
  onClose: () => void;
}

export function RestoreDialog({ volume, at, onClose }: RestoreProps) {
  const restores = useOperations('restore');
  const { name, host } = volume;
  const target = targetOf(volume);
  const flags = [target.host ? ['--host', target.host] : [], target.overwrite ? '--overwrite' : []].flat();
  return (
    <ConfirmPlanned
      route="POST /volumes/:volume/restore/plan"
      input={{ params: { volume: name }, body: { host: target.host } }}
      title={`Restore ${name}`}
      verb="Restore the volume"
      command={['shoal', 'volume', 'restore', name, '--at', 'latest', ...flags]}
      run={() => beginOperation('POST /volumes/:volume/restore', { params: { volume: name }, body: target })}
      isReady={!isRunningOn(restores, name)}
      isDanger
      onClose={onClose}
    >
      <p>
        The newest backup is restored on {target.host ?? 'another host'}.{' '}
        <strong>You lose the writes since {at ? formatUtc(at) : 'that backup'}.</strong> Other volumes do not
        go back in time.
      </p>
      {target.overwrite && <p>The older copy on that host is set aside.</p>}
      {!at && (
        <Notice tone="warn">This mesh has made no backup of it, so the repository may have none.</Notice>
      )}
      {homeState(volume) === 'failed' && (
        <p>If {host} is only rebooting, wait instead: it has all the data.</p>
      )}
      {host && <p>Make sure that {host} is off, because a disconnected host may still accept writes.</p>}
    </ConfirmPlanned>
  );
}

const describeRestore = ({ volume, host, at, notes }: RestoredVolume): string[] => [
  `Restored ${volume} on ${host}, as it was at ${formatUtc(at)}.`,
  ...notes,
];

/** Shows the restores of these volumes, and the recoveries of their stacks. */
export function RestoreNotices({ volumes }: { volumes: readonly VolumeInfo[] }) {
  const users = new Set(volumes.flatMap(({ services }) => services));
  const stacks = (mesh.value?.services ?? []).flatMap(({ name, stack }) =>
    users.has(name) ? (stack ?? name) : [],
  );
  const restores = useOperations('restore').filter(({ about }) =>
    volumes.some(({ name }) => name === about.name),
  );
  const recoveries = useOperations('recovery').filter(({ about }) => stacks.includes(about.name));
  return (
    <>
      {restores.map((one) => (
        <OperationNotice key={one.id} operation={one} describe={describeRestore} />
      ))}
      {recoveries.map((one) => (
        <OperationNotice key={one.id} operation={one} />
      ))}
    </>
  );
}
