/** The button of a volume whose host is lost. A standby comes before a backup, since it is younger. */
import { useState } from 'preact/hooks';
import type { ListedBackup } from '../../../../../protocol/base/contract/backups.ts';
import type { VolumeInfo } from '../../../../../protocol/base/contract/volume-info.ts';
import { mesh } from '../../connection/index.ts';
import { FailoverButton } from '../../parts/failover.tsx';
import { Button, Dialog, Sentence } from '../../parts/index.ts';
import { homeState, isUsable, type ProtectionProps } from './protection.tsx';
import { isRestoring, RestoreDialog } from './restore.tsx';

function isLost(volume: VolumeInfo): boolean {
  if (volume.usedBy.length === 0) return false;
  const state = homeState(volume);
  return volume.lostOn !== undefined || state === 'failed' || state === 'left';
}

const isSupersededFor = ({ name }: VolumeInfo, backup: ListedBackup): boolean =>
  backup.supersededFor?.includes(name) ?? backup.isSuperseded === true;

/** Of several stacks that mount the volume, the one that gave it its name counts. A service without a stack stands for itself. */
function stackOf({ name, usedBy }: VolumeInfo): string {
  const users = (mesh.value?.services ?? []).filter((service) => usedBy.includes(service.name));
  const stacks = users.map((service) => service.stack ?? service.name).sort();
  return stacks.find((stack) => name.startsWith(`${stack}_`)) ?? stacks[0] ?? name;
}

/** The tasks that wait for the volume name the ways out. */
function Advice({ volume, onClose }: { volume: VolumeInfo; onClose: () => void }) {
  const { name, host, usedBy } = volume;
  const waiting = (mesh.value?.tasks ?? []).filter(
    ({ service, state, message }) => usedBy.includes(service) && state === 'pending' && message,
  );
  return (
    <Dialog title={`Recover ${name}`} onClose={onClose}>
      <p>It has neither a usable standby nor a scheduled backup.</p>
      {homeState(volume) === 'failed' && (
        <p>
          Bring {host} back if you can, since it has all the data. If it is gone for good, run{' '}
          <code>shoal host rm {host}</code>, which tells you how to restore the volume from a file or go on
          without it.
        </p>
      )}
      {waiting.map(({ key, name: task, message }) => (
        <p key={key}>
          <Sentence text={`${task}: ${message}`} />
        </p>
      ))}
    </Dialog>
  );
}

export function RecoverButton({ volume, protection }: ProtectionProps) {
  const [isOpen, setOpen] = useState(false);
  if (!isLost(volume)) return null;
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
      {isOpen && !backup && <Advice volume={volume} onClose={close} />}
    </>
  );
}
