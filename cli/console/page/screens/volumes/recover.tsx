/** The button of a volume whose host is lost. It leads to the newest data that can be brought back. */

import { useState } from 'preact/hooks';
import type { ListedBackup } from '../../../../../protocol/base/contract/backups.ts';
import type { VolumeInfo, VolumeRecoveryOption } from '../../../../../protocol/base/contract/volume-info.ts';
import { describeRecovery, isRecoveryOffered } from '../../../../../protocol/base/words/volume-info.ts';
import { mesh } from '../../connection/index.ts';
import { FailoverButton } from '../../parts/failover.tsx';
import { Fixes } from '../../parts/fixes.tsx';
import { Button, Command, Dialog, Sentence } from '../../parts/index.ts';
import { homeState, isUsable, type ProtectionProps } from './protection.tsx';
import { isRestoring, RestoreDialog } from './restore.tsx';

function isLost(volume: VolumeInfo): boolean {
  if (volume.usedBy.length === 0) return false;
  const state = homeState(volume);
  return volume.lostOn !== undefined || state === 'failed' || state === 'left';
}

const isSupersededFor = ({ name }: VolumeInfo, backup: ListedBackup): boolean =>
  backup.supersededFor?.includes(name) ?? backup.isSuperseded === true;

/**
 * Of several stacks that mount the volume, the one that gave it its name counts. A service without a stack
 * stands for itself.
 */
function stackOf({ name, usedBy }: VolumeInfo): string {
  const users = (mesh.value?.services ?? []).filter((service) => usedBy.includes(service.name));
  const stacks = users.map((service) => service.stack ?? service.name).sort();
  return stacks.find((stack) => name.startsWith(`${stack}_`)) ?? stacks[0] ?? name;
}

/** Shows the fixes from the problems of the services that wait for the volume. */
function Advice({ volume, onClose }: { volume: VolumeInfo; onClose: () => void }) {
  const waiting = (mesh.value?.troubles ?? []).filter(
    ({ kind, subject }) => kind === 'waits-for-data' && volume.usedBy.includes(subject.name),
  );
  return (
    <Dialog title={`Recover ${volume.name}`} onClose={onClose}>
      <p>It has neither a usable standby nor a scheduled backup.</p>
      <Fixes lists={waiting.map(({ fixes = [] }) => fixes)} hasButtons={false} />
    </Dialog>
  );
}

function RecoveryLine({ recovery }: { recovery: VolumeRecoveryOption }) {
  const { host, obstacle, isRejected, command } = recovery;
  const name = mesh.value?.hosts.find(({ id }) => id === host)?.name ?? 'a lost host';
  const why = obstacle ?? (isRejected ? 'a restore or an undo has replaced this data' : null);
  return (
    <li>
      <p>
        <Sentence text={`${describeRecovery(recovery, name)}${why === null ? '' : `, but ${why}`}`} />
      </p>
      {obstacle === null && <Command words={command} />}
    </li>
  );
}

function Recoveries({ volume, onClose }: { volume: VolumeInfo; onClose: () => void }) {
  const { name, host, recoveries = [] } = volume;
  return (
    <Dialog title={`Recover ${name}`} onClose={onClose}>
      {homeState(volume) === 'failed' && (
        <p>
          If {host} will come back, wait for it and lose nothing. Otherwise make sure that it is off, because
          a disconnected host may still accept writes.
        </p>
      )}
      <p>You can go on with this data, the newest first. You lose the writes since its time.</p>
      <ol aria-label="Data to recover">
        {recoveries.map((one) => (
          <RecoveryLine key={`${one.kind} ${one.host} ${one.command}`} recovery={one} />
        ))}
      </ol>
    </Dialog>
  );
}

export function RecoverButton({ volume, protection }: ProtectionProps) {
  const [isOpen, setOpen] = useState(false);
  if (!isLost(volume)) return null;
  const newest = volume.recoveries?.find((one) => isRecoveryOffered(one) && one.until !== null);
  const isStandby = (newest?.kind ?? 'standby') === 'standby' && volume.standby?.copies.some(isUsable);
  if (isStandby) return <FailoverButton stack={stackOf(volume)} />;
  if (!protection) return null;
  const isOnHost = newest !== undefined && newest.kind !== 'backup';
  const backup = isOnHost ? undefined : protection.backup;
  const Ways = isOnHost ? Recoveries : Advice;
  const verb = backup ? 'Restore' : 'Recover';
  const close = () => setOpen(false);
  return (
    <>
      <Button
        changes={backup ? 'admin' : false}
        aria-label={`${verb} ${volume.name}`}
        disabled={isRestoring(volume.name)}
        onClick={() => setOpen(true)}
      >
        {verb}
      </Button>
      {isOpen && backup && (
        <RestoreDialog
          volume={volume}
          at={(backup.backups.find((one) => !isSupersededFor(volume, one)) ?? backup.last)?.at}
          onClose={close}
        />
      )}
      {isOpen && !backup && <Ways volume={volume} onClose={close} />}
    </>
  );
}
