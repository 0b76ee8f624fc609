/** Endpoints for configs, secrets and logins. No answer contains the content of a secret or a login. */

import { z } from 'zod';
import { FILE_KINDS, type FileKind, type StoredFile } from '../../../../protocol/base/contract/files.ts';
import { newestFileVersion } from '../../../../protocol/model/objects/files/versions.ts';
import { notFound } from '../../../../protocol/model/services/find.ts';
import { exposedSecretWarnings } from '../../../../protocol/views/queries/exposed.ts';
import { listStoredFiles } from '../../../../protocol/views/queries/files.ts';
import { swarmFiles } from '../../../../protocol/views/swarm/files.ts';
import { ApiError } from '../../../base/api-error.ts';
import { firstLineOf } from '../../../base/system/error-text.ts';
import type { RegistryLogin, RegistryLoginResult } from '../../../drivers/engine/contract.ts';
import type { Engine } from '../../../drivers/engine/engine.ts';
import { labelsBodyShape, validateBody } from '../../../features/inputs/body.ts';
import { decodeFileInput, fileInputShape, toFileInBackup } from '../../../features/inputs/file-input.ts';
import { orFail } from '../../../features/inputs/or-fail.ts';
import {
  type ApiHandlers,
  type ApiRequest,
  memberOf,
  readState,
  runAuthorizedCommand,
} from '../../requests/handler.ts';
import { rolloutOptionsIn } from '../../requests/query.ts';

type Parts = { engine: Pick<Engine, 'checkLogin'> };

const setBody = fileInputShape.extend({ stack: z.string().nullable().optional() });

const labelsBody = z.strictObject({ labels: labelsBodyShape });

const loginBody = z.strictObject({
  registry: z.string().min(1),
  username: z.string().min(1),
  password: z.string().min(1),
});

async function checked(request: ApiRequest<Parts>, login: RegistryLogin): Promise<RegistryLoginResult> {
  try {
    return await memberOf(request).engine.checkLogin(login);
  } catch (error) {
    throw new ApiError('NOT_ALLOWED', `${login.registry} rejected this login: ${firstLineOf(error)}`);
  }
}

function kindIn({ params }: ApiRequest): FileKind {
  const kind = FILE_KINDS.find((known) => known === params['kind']);
  if (kind) return kind;
  throw new ApiError(
    'BAD_REQUEST',
    `'${params['kind']}' is not a kind of file: use ${FILE_KINDS.join(', ')}`,
  );
}

export const configAndSecretEndpoints = {
  'GET /files/:kind': async (request) => {
    const kind = kindIn(request);
    return readState(request, (state) => ({
      data: listStoredFiles(state, kind),
      warnings: kind === 'secret' ? exposedSecretWarnings(state) : [],
    }));
  },
  'GET /configs/:name': async (request) => ({
    data: readState(request, (state) => {
      const name = request.params['name'] ?? '';
      const newest = newestFileVersion(state.table, 'config', name);
      const content = newest && toFileInBackup(state, newest, false).content;
      return (
        content ??
        orFail<never>(
          notFound(
            'config',
            name,
            listStoredFiles(state, 'config').map((one) => one.name),
          ),
        )
      );
    }),
  }),
  'POST /files': (request) => {
    const { stack = null, ...file } = validateBody(setBody, request.body);
    return runAuthorizedCommand(request, {
      command: 'setFile',
      file: decodeFileInput(file),
      stack,
      ...rolloutOptionsIn(request.query),
    });
  },
  'POST /files/:kind/:name/labels': (request) => {
    const { labels } = validateBody(labelsBody, request.body);
    const [kind, name] = [kindIn(request), request.params['name'] ?? ''];
    if (kind !== 'config' && kind !== 'secret') throw new ApiError('BAD_REQUEST', `a ${kind} has no labels`);
    const held = readState(request, (state) => swarmFiles(state, kind)).find(
      ({ Spec }) => Spec.Name === name,
    );
    if (!held) throw new ApiError('NOT_FOUND', `no such ${kind}: ${name}`);
    return runAuthorizedCommand(request, {
      command: 'editFile',
      kind,
      name,
      labels,
      bytes: null,
      version: held.Version.Index,
    });
  },
  'POST /logins': async (request) => {
    const { registry, ...login } = validateBody(loginBody, request.body);
    const { unchecked, identitytoken } = await checked(request, { registry, ...login });
    const text = JSON.stringify(identitytoken ? { identitytoken } : login);
    const file = {
      kind: 'login',
      name: registry,
      bytes: new Uint8Array(Buffer.from(text)),
      isFolder: false,
    } as const;
    const answer = await runAuthorizedCommand<StoredFile>(request, { command: 'setFile', file, stack: null });
    return { ...answer, data: { ...answer.data, unchecked: unchecked ?? null } };
  },
  'DELETE /files/:kind/:name': (request) =>
    runAuthorizedCommand(request, {
      command: 'removeFile',
      kind: kindIn(request),
      name: request.params['name'] ?? '',
    }),
} satisfies Partial<ApiHandlers<Parts>>;
