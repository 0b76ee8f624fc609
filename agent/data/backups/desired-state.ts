/**
 * Collects all that operators have asked for, for the file of `shoal backup` and for the mesh's repository.
 */

import type { FileInBackup, ObjectInBackup } from '../../../protocol/base/contract/backup.ts';
import { FILE_KINDS } from '../../../protocol/base/contract/files.ts';
import type { State } from '../../../protocol/base/state.ts';
import { encode } from '../../../protocol/base/wire/codec.ts';
import { hostName } from '../../../protocol/membership/verdict/view.ts';
import { type FileUse, fileUses } from '../../../protocol/model/files/uses.ts';
import { readFileVersion } from '../../../protocol/model/objects/files/versions.ts';
import { FILES_API_TYPES, OBJECT_TYPES } from '../../../protocol/model/objects/index.ts';
import { loadObjects } from '../../../protocol/model/objects/store.ts';
import type { ObjectType } from '../../../protocol/model/objects/type.ts';
import {
  meshBackupType,
  SCHEDULED_BACKUPS_IN_FILE,
} from '../../../protocol/model/objects/types/mesh-backup.ts';
import { specToBackUp } from '../../../protocol/views/backups/version.ts';
import {
  hostsForBackup,
  networksForBackup,
  servicesForBackup,
  volumesForBackup,
} from '../../../protocol/views/queries/backup.ts';
import { listStoredFiles } from '../../../protocol/views/queries/files.ts';
import {
  lastInviteRotation,
  ROTATED_ROLES,
  ROTATION_IN_BACKUP,
} from '../../../protocol/views/swarm/rotation.ts';
import { VERSION } from '../../base/system/version.ts';
import { toFileInBackup } from '../../features/inputs/file-input.ts';

/** `isWithKeys`: with the content of secrets and of other sealed objects */
export function desiredStateOf(state: State, isWithKeys: boolean) {
  const objects = [...objectsToBackUp(state, isWithKeys), ...rotationsOf(state)];
  const former = new Map([...state.services.values()].map((one) => [one.name, specToBackUp(state, one)]));
  const formerUses = [...former.values()].flatMap((spec) => (spec ? fileUses(spec) : []));
  return {
    mesh: state.identity.mesh,
    host: hostName(state, state.self),
    at: new Date().toISOString(),
    shoal: VERSION,
    services: servicesForBackup(state).map((one) => ({ ...one, spec: former.get(one.name) ?? one.spec })),
    hosts: hostsForBackup(state),
    volumes: volumesForBackup(state),
    networks: networksForBackup(state),
    files: filesOf(state, isWithKeys, formerUses),
    ...(objects.length > 0 && { objects }),
  };
}

const contentOf = (value: unknown): string => Buffer.from(encode(value)).toString('base64');

const objectsOfType = (state: State, type: ObjectType, isWithKeys: boolean): ObjectInBackup[] =>
  loadObjects(state, type).map(({ name, value, stamp }) => {
    const isShown = value !== null && (isWithKeys || !type.sealedFor);
    return { type: type.type, name, content: isShown ? contentOf(value) : null, stamp };
  });

/** Lists the objects of the types that have no key of their own in a backup. */
export const objectsToBackUp = (state: State, isWithKeys: boolean): ObjectInBackup[] =>
  OBJECT_TYPES.filter(({ isInBackups, format }) => isInBackups && !format).flatMap((type) =>
    objectsOfType(state, type, isWithKeys),
  );

const rotationsOf = (state: State): ObjectInBackup[] =>
  ROTATED_ROLES.map((name) => ({
    type: ROTATION_IN_BACKUP,
    name,
    content: contentOf(true),
    stamp: lastInviteRotation(state, name),
  })).filter(({ stamp }) => stamp > 0);

/** A file also names the mesh's repository, so that its restore can ask for it. */
export function stateForFile(state: State, isWithKeys: boolean) {
  const all = desiredStateOf(state, isWithKeys);
  const scheduled = objectsOfType(state, meshBackupType, false);
  const objects = [
    ...(all.objects ?? []),
    ...scheduled.map((one) => ({ ...one, type: SCHEDULED_BACKUPS_IN_FILE })),
  ];
  return { ...all, ...(objects.length > 0 && { objects }) };
}

/**
 * Lists the newest version of each file. After a stopped update, lists the configs from before that update
 * instead (rule G13).
 */
const filesOf = (state: State, isWithKeys: boolean, formerUses: FileUse[]): FileInBackup[] =>
  FILE_KINDS.filter((kind) => FILES_API_TYPES[kind].isInBackups).flatMap((kind) =>
    listStoredFiles(state, kind).map((file) => {
      const use = formerUses.find((one) => one.kind === kind && one.name === file.name);
      const former = kind === 'config' && use ? readFileVersion(state.table, use.id) : undefined;
      return toFileInBackup(state, former ?? { ...file, id: file.version }, isWithKeys);
    }),
  );
