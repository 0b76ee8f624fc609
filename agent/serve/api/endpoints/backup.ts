/** Returns a backup as one document: the desired state, and every row that this host stores. Also restores networks, objects and the homes of volumes. */

import { z } from 'zod';
import type { Backup, BackupFile } from '../../../../protocol/base/contract/api.ts';
import type { BackupObject } from '../../../../protocol/base/contract/backup.ts';
import { FILE_KINDS } from '../../../../protocol/base/contract/files.ts';
import type { State } from '../../../../protocol/base/state.ts';
import { decode, encode } from '../../../../protocol/base/wire/codec.ts';
import { encodeRow } from '../../../../protocol/gossip/validate.ts';
import { FILE_TYPES, TYPES } from '../../../../protocol/model/objects/index.ts';
import { list } from '../../../../protocol/model/objects/store.ts';
import {
  backupHosts,
  backupNetworks,
  backupServices,
  backupVolumes,
} from '../../../../protocol/views/queries/backup.ts';
import { listFiles } from '../../../../protocol/views/queries/files.ts';
import { ApiError } from '../../../base/api-error.ts';
import type { Identity } from '../../../base/keys/keys.ts';
import { VERSION } from '../../../base/system/version.ts';
import type { Looking } from '../../../data/volumes/call-volumes.ts';
import { locateVolume } from '../../../data/volumes/locate.ts';
import { labelsField, readBody } from '../../../features/inputs/body.ts';
import { backupFileOf } from '../../../features/inputs/file-input.ts';
import { command, type Handlers, memberOf } from '../../requests/handler.ts';

const networkBody = z.strictObject({
  name: z.string(),
  labels: labelsField,
  isInternal: z.boolean(),
  isAttachable: z.boolean(),
  options: labelsField.optional(),
});

const objectBody = z.strictObject({ type: z.string(), name: z.string(), content: z.base64() });

export const backup = {
  'GET /backup': async (request) => {
    const { loop, identity } = memberOf(request);
    const isWithKeys = request.query.get('keys') === 'true';
    const objects = loop.read((state) => objectsOf(state, isWithKeys));
    const data: Backup = {
      mesh: identity.mesh,
      host: request.host.name,
      at: new Date().toISOString(),
      shoal: VERSION,
      ...loop.read(contentOf),
      files: loop.read((state) => filesOf(state, isWithKeys)),
      ...(objects.length > 0 && { objects }),
      keys: isWithKeys ? request.host.keyFiles() : null,
    };
    return { data };
  },
  'POST /volumes/:volume/locate': (request) => locateVolume(memberOf(request), request),
  'POST /networks': (request) =>
    command(request, { command: 'createNetwork', network: readBody(networkBody, request.body) }),
  'POST /objects': (request) => {
    const { type, name, content } = readBody(objectBody, request.body);
    return command(request, { command: 'putObject', type, name, value: decoded(content) });
  },
} satisfies Partial<Handlers<Looking & { identity: Pick<Identity, 'mesh'> }>>;

function decoded(content: string): unknown {
  try {
    return decode(new Uint8Array(Buffer.from(content, 'base64')));
  } catch {
    throw new ApiError('BAD_REQUEST', 'content: expected the content of an object from a backup file');
  }
}

/** Lists the objects of the types that have no key of their own in a backup. */
const objectsOf = (state: State, isWithKeys: boolean): BackupObject[] =>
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

const contentOf = (state: State): Pick<Backup, 'services' | 'hosts' | 'volumes' | 'networks' | 'rows'> => ({
  services: backupServices(state),
  hosts: backupHosts(state),
  volumes: backupVolumes(state),
  networks: backupNetworks(state),
  rows: [...state.table.rows.values(), ...state.table.aside.values()].map((row) =>
    Buffer.from(encodeRow(row)).toString('base64'),
  ),
});

/** Lists the newest version of each file. */
const filesOf = (state: State, isWithKeys: boolean): BackupFile[] =>
  FILE_KINDS.filter((kind) => FILE_TYPES[kind].isInBackups).flatMap((kind) =>
    listFiles(state, kind).map((file) => backupFileOf(state, { ...file, id: file.version }, isWithKeys)),
  );
