/** Reads the settings of the mesh's repository, and decides who may open it (rules U13, U14). */
import type { MeshBackupSettings, Repository } from '../../base/contract/backups.ts';
import { isSamePassword, plainAddress } from '../../base/formats/backups.ts';
import type { HostId } from '../../base/identity.ts';
import type { State } from '../../base/state.ts';
import { shellWord } from '../../base/text/shell-word.ts';
import { isOperator } from './readers.ts';
import { read } from './store.ts';
import { backupHold, type Hold, meshBackup, meshBackupKey, OF_MESH } from './types/mesh-backup.ts';

export const meshBackupOf = (state: State): MeshBackupSettings | null => read(state, meshBackup, OF_MESH);

export function isMeshPassword(state: State, password: string): boolean {
  const key = read(state, meshBackupKey, OF_MESH);
  return key !== null && isSamePassword(key.password, password);
}

/** False if the host is a worker and the repository is the mesh's. That is also recognized by the password, since an address can be written in several ways. */
export function mayOpen(state: State, { to, password }: Repository, host: HostId): boolean {
  const own = meshBackupOf(state);
  const isOwnAddress = own !== null && plainAddress(own.to) === plainAddress(to);
  return isOperator(state, host) || !(isOwnAddress || isMeshPassword(state, password));
}

export const holdsOf = (state: State): Hold[] => read(state, backupHold, OF_MESH) ?? [];

export const isHoldOf = ({ addresses: [first = ''] }: Hold, from: string): boolean =>
  plainAddress(first) === plainAddress(from);

/** Returns why nothing may be written at an address, or null. */
export function whyHeld(state: State, to: string): string | null {
  const hold = holdsOf(state).find(({ addresses }) =>
    addresses.some((one) => plainAddress(one) === plainAddress(to)),
  );
  if (!hold) return null;
  const command = `shoal restore --from ${shellWord(hold.addresses[0] ?? to)} --force`;
  return `backups are paused until the restore is complete: once the previous mesh is off, run \`${command}\` with the same flags as before`;
}
