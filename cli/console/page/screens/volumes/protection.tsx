/** What protects a volume: its backups, and how it fails over. */

import type { BackupInfo } from '../../../../../protocol/base/contract/backups.ts';
import type { Risk } from '../../../../../protocol/base/contract/status.ts';
import type { StandbyCopy, VolumeInfo } from '../../../../../protocol/base/contract/volume-info.ts';
import { newestBackupOf } from '../../../../../protocol/base/words/volume-info.ts';
import { Age, now, State, useCall } from '../../parts/index.ts';

/** The stream of the state has neither backups nor risks. */
const REFRESH_MS = 5_000;

export interface Protection {
  /** of the backups that cover the volume, the one with the latest success */
  backup: BackupInfo | undefined;
  risks: Risk[];
}

export interface ProtectionProps {
  volume: VolumeInfo;
  /** null: the host has not answered */
  protection: Protection | null;
}

export function useProtection(): (volume: VolumeInfo) => Protection | null {
  const round = Math.floor(now.value / REFRESH_MS);
  const { data: backups } = useCall('GET /backups', {}, [round]);
  const { data: status } = useCall('GET /status', { query: {} }, [round]);
  return ({ name, unnamed }) => {
    if (!backups || !status) return null;
    const backup = newestBackupOf(name, backups);
    const subject = unnamed?.isDatabase ? unnamed.task : name;
    return { backup, risks: status.risks.filter(({ subjects }) => subjects.includes(subject)) };
  };
}

const riskOf = ({ risks }: Protection, kind: string): Risk | undefined =>
  risks.find((risk) => risk.kind === kind);

const toneOf = (risk: Risk | undefined) => (risk && !risk.isDismissed ? 'warn' : 'idle');

export function BackupState({ protection }: Pick<ProtectionProps, 'protection'>) {
  if (!protection) return <span class="muted">unknown</span>;
  const { backup } = protection;
  const risk = riskOf(protection, 'no-backup');
  if (!backup) return <State tone={toneOf(risk)}>no backup</State>;
  if (!backup.last || risk) return <State tone="warn">no backup yet</State>;
  const age = <Age at={backup.backups[0]?.dataAt ?? backup.last.at} />;
  if (backup.isHeld) return <State tone="warn">paused, {age}</State>;
  if (backup.state === 'late') return <State tone="bad">late, {age}</State>;
  if (backup.error !== null) return <State tone="warn">failing, {age}</State>;
  return <State tone="ok">{age}</State>;
}

export function FailoverState({ volume, protection }: ProtectionProps) {
  const { standby } = volume;
  if (!standby) return null;
  if (!protection) return <span class="muted">unknown</span>;
  if (!standby.copies.some(isUsable)) return <State tone="warn">no usable standby</State>;
  const off = riskOf(protection, 'no-failover');
  if (off || homeState(volume) === 'left' || standby.failover === 'manual')
    return <State tone={toneOf(off)}>manual only</State>;
  if (standby.failover === 'unfenced')
    return <State tone={toneOf(riskOf(protection, 'unfenced'))}>automatic, not fenced</State>;
  return <State tone={standby.isLate ? 'warn' : 'ok'}>automatic, fenced</State>;
}

export const homeState = ({ copies, hostId }: VolumeInfo) =>
  copies.find((copy) => copy.hostId === hostId)?.state;

export const isUsable = ({ state, stage }: StandbyCopy): boolean => state === 'alive' && stage !== 'first';
