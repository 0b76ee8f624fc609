/** Collects all that operators have asked for, for the file of `shoal backup` and for the mesh's repository. */

import type { BackupFile, BackupObject } from '../../../protocol/base/contract/backup.ts';
import { FILE_KINDS } from '../../../protocol/base/contract/files.ts';
import type { State } from '../../../protocol/base/state.ts';
import { encode } from '../../../protocol/base/wire/codec.ts';
import { hostName } from '../../../protocol/membership/verdict/view.ts';
import { type Use, usesOf } from '../../../protocol/model/files/uses.ts';
import { readVersion } from '../../../protocol/model/objects/files/versions.ts';
import { FILE_TYPES, TYPES } from '../../../protocol/model/objects/index.ts';
import { list } from '../../../protocol/model/objects/store.ts';
import { specBeforeStop } from '../../../protocol/views/backups/version.ts';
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
  const former = new Map([...state.services.values()].map((one) => [one.name, specBeforeStop(state, one)]));
  const formerUses = [...former.values()].flatMap((spec) => (spec ? usesOf(spec) : []));
  return {
    mesh: state.identity.mesh,
    host: hostName(state, state.self),
    at: new Date().toISOString(),
    shoal: VERSION,
    services: backupServices(state).map((one) => ({ ...one, spec: former.get(one.name) ?? one.spec })),
    hosts: backupHosts(state),
    volumes: backupVolumes(state),
    networks: backupNetworks(state),
    files: filesOf(state, isWithKeys, formerUses),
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

/** Lists the newest version of each file. After a stopped update, lists the configs from before that update instead (rule G13). */
const filesOf = (state: State, isWithKeys: boolean, formerUses: Use[]): BackupFile[] =>
  FILE_KINDS.filter((kind) => FILE_TYPES[kind].isInBackups).flatMap((kind) =>
    listFiles(state, kind).map((file) => {
      const use = formerUses.find((one) => one.kind === kind && one.name === file.name);
      const former = kind === 'config' && use ? readVersion(state.table, use.id) : undefined;
      return backupFileOf(state, former ?? { ...file, id: file.version }, isWithKeys);
    }),
  );
