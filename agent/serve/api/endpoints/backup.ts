/**
 * Returns a backup as one document: the desired state, and every row that this host stores. Also restores
 * networks, objects and the homes of volumes.
 */

import { z } from 'zod';
import type { StateBackup } from '../../../../protocol/base/contract/api.ts';
import type { State } from '../../../../protocol/base/state.ts';
import { decode } from '../../../../protocol/base/wire/codec.ts';
import { encodeRow } from '../../../../protocol/gossip/validate.ts';
import { ApiError } from '../../../base/api-error.ts';
import { stateForFile } from '../../../data/backups/desired-state.ts';
import type { VolumeContext } from '../../../data/volumes/call-volumes.ts';
import { locateVolume } from '../../../data/volumes/locate.ts';
import { labelsBodyShape, validateBody } from '../../../features/inputs/body.ts';
import { type ApiHandlers, memberOf, runAuthorizedCommand } from '../../requests/handler.ts';

const networkBody = z.strictObject({
  name: z.string(),
  labels: labelsBodyShape,
  isInternal: z.boolean(),
  isAttachable: z.boolean(),
  options: labelsBodyShape.optional(),
});

const objectBody = z.strictObject({ type: z.string(), name: z.string(), content: z.base64() });

export const stateBackupEndpoints = {
  'GET /backup': async (request) => {
    const { loop } = memberOf(request);
    const isWithKeys = request.query.get('keys') === 'true';
    const data: StateBackup = {
      ...loop.read((state) => stateForFile(state, isWithKeys)),
      host: request.host.name,
      rows: loop.read(rowsOf),
      keys: isWithKeys ? request.host.keyFiles() : null,
    };
    return { data };
  },
  'POST /volumes/:volume/locate': (request) => locateVolume(memberOf(request), request),
  'POST /networks': (request) =>
    runAuthorizedCommand(request, {
      command: 'createNetwork',
      network: validateBody(networkBody, request.body),
    }),
  'POST /objects': (request) => {
    const { type, name, content } = validateBody(objectBody, request.body);
    return runAuthorizedCommand(request, { command: 'putObject', type, name, value: decoded(content) });
  },
} satisfies Partial<ApiHandlers<VolumeContext>>;

function decoded(content: string): unknown {
  try {
    return decode(new Uint8Array(Buffer.from(content, 'base64')));
  } catch {
    throw new ApiError('BAD_REQUEST', 'content: expected the content of an object from a backup file');
  }
}

const rowsOf = ({ table }: State): string[] =>
  [...table.rows.values(), ...table.aside.values()].map((row) =>
    Buffer.from(encodeRow(row)).toString('base64'),
  );
