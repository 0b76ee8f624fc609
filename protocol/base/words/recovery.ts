/** Describes the plan of a recovery, for the command line and the console. */
import type { RecoveredVolume, RecoveryPlan } from '../contract/recovery.ts';

const SOURCES = {
  standby: 'the standby copy',
  copy: 'an earlier copy',
  aside: 'the set-aside data',
  backup: 'the latest backup',
  empty: 'nothing: it starts empty',
};

export const RECOVERY_COLUMNS = ['volume', 'gets', 'on', 'loses'];

export const recoveryRow = ({ name, mountedAt, source, host, loses }: RecoveredVolume): string[] => [
  mountedAt ?? name,
  SOURCES[source],
  host ?? '-',
  loses ?? 'nothing',
];

export const waitingVolumeLines = ({ waiting }: RecoveryPlan): string[] =>
  waiting.map(({ name, mountedAt = name, why }) => `${mountedAt} keeps waiting: ${why}`);

export const recoveredImageText = (image: string): string =>
  `the image ${image} comes from the latest backup`;

/** Returns the request that loses no more than this plan. */
export const acceptRecovery = ({ volumes }: RecoveryPlan) => ({
  accepted: Object.fromEntries(volumes.map(({ name, until }) => [name, until])),
});
