/** Collects all that operators have asked for, for the file of `shoal backup` and for the mesh's repository. */

import type { BackupFile, BackupObject } from '../../../protocol/base/contract/backup.ts';
import { FILE_KINDS } from '../../../protocol/base/contract/files.ts';
import type { State } from '../../../protocol/base/state.ts';
import { encode } from '../../../protocol/base/wire/codec.ts';
import { hostName } from '../../../protocol/membership/verdict/view.ts';
import { FILE_TYPES, TYPES } from '../../../protocol/model/objects/index.ts';
import { list } from '../../../protocol/model/objects/store.ts';
import {
  backupHosts,
  backupNetworks,
  backupServices,
  backupVolumes,
} from '../../../protocol/views/queries/backup.ts';
import { listFiles } from '../../../protocol/views/queries/files.ts';
import { VERSION } from '../../base/system/version.ts';
import { backupFileOf } from '../../features/inputs/file-input.ts';

/** `isWithKeys`: with the content of secrets and of other sealed objects */
export function desiredStateOf(state: State, isWithKeys: boolean) {
  const objects = objectsOf(state, isWithKeys);
  return {
    mesh: state.identity.mesh,
    host: hostName(state, state.self),
    at: new Date().toISOString(),
    shoal: VERSION,
    services: backupServices(state),
    hosts: backupHosts(state),
    volumes: backupVolumes(state),
    networks: backupNetworks(state),
    files: filesOf(state, isWithKeys),
    ...(objects.length > 0 && { objects }),
  };
}

/** Lists the objects of the types that have no key of their own in a backup. */
export const objectsOf = (state: State, isWithKeys: boolean): BackupObject[] =>
  TYPES.filter(({ isInBackups, format }) => isInBackups && !format).flatMap((type) =>
    list(state, type).map(({ name, value, stamp }) => {
      const isShown = value !== null && (isWithKeys || !type.sealedFor);
      return {
        type: type.type,
        name,
        content: isShown ? Buffer.from(encode(value)).toString('base64') : null,
        stamp,
      };
    }),
  );

/** Lists the newest version of each file. */
const filesOf = (state: State, isWithKeys: boolean): BackupFile[] =>
  FILE_KINDS.filter((kind) => FILE_TYPES[kind].isInBackups).flatMap((kind) =>
    listFiles(state, kind).map((file) => backupFileOf(state, { ...file, id: file.version }, isWithKeys)),
  );
