/** The button of a volume whose host is lost. It leads to the newest data that can be brought back. */

import { useState } from 'preact/hooks';
import type { ListedBackup } from '../../../../../protocol/base/contract/backups.ts';
import type { VolumeInfo } from '../../../../../protocol/base/contract/volume-info.ts';
import { isRecoveryOffered } from '../../../../../protocol/base/words/volume-info.ts';
import { mesh } from '../../connection/index.ts';
import { FailoverButton } from '../../parts/failover.tsx';
import { Fixes } from '../../parts/fixes.tsx';
import { Button, Dialog } from '../../parts/index.ts';
import { RecoverStackButton } from '../../parts/recovery.tsx';
import { homeState, isUsable, type ProtectionProps } from './protection.tsx';
import { RestoreDialog } from './restore.tsx';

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

export function RecoverButton({ volume, protection }: ProtectionProps) {
  const [isOpen, setOpen] = useState(false);
  if (!isLost(volume)) return null;
  if (volume.recoveries?.some(isRecoveryOffered)) return <RecoverStackButton stack={stackOf(volume)} />;
  // The dialog of a failover can force what a recovery refuses.
  if (volume.standby?.copies.some(isUsable)) return <FailoverButton stack={stackOf(volume)} />;
  if (!protection) return null;
  const { backup } = protection;
  const verb = backup ? 'Restore' : 'Recover';
  const close = () => setOpen(false);
  return (
    <>
      <Button
        changes={backup ? 'admin' : false}
        aria-label={`${verb} ${volume.name}`}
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
      {isOpen && !backup && <Advice volume={volume} onClose={close} />}
    </>
  );
}
