/** Endpoints for configs, secrets and logins. No answer contains the content of a secret or a login. */

import { z } from 'zod';
import { FILE_KINDS, type FileKind, type StoredFile } from '../../../../protocol/base/contract/files.ts';
import { newestOf } from '../../../../protocol/model/objects/files/versions.ts';
import { notFound } from '../../../../protocol/model/services/find.ts';
import { exposureLines } from '../../../../protocol/views/queries/exposed.ts';
import { listFiles } from '../../../../protocol/views/queries/files.ts';
import { swarmFiles } from '../../../../protocol/views/swarm/files.ts';
import { ApiError } from '../../../base/api-error.ts';
import { firstLineOf } from '../../../base/system/error-text.ts';
import type { LoginCheck, RegistryLogin } from '../../../drivers/engine/contract.ts';
import type { Engine } from '../../../drivers/engine/engine.ts';
import { labelsField, readBody } from '../../../features/inputs/body.ts';
import { backupFileOf, contentOf, fileBody } from '../../../features/inputs/file-input.ts';
import { orFail } from '../../../features/inputs/or-fail.ts';
import { command, type Handlers, memberOf, type Request, read } from '../../requests/handler.ts';
import { releaseIn } from '../../requests/query.ts';

type Parts = { engine: Pick<Engine, 'checkLogin'> };

const setBody = fileBody.extend({ stack: z.string().nullable().optional() });

const labelsBody = z.strictObject({ labels: labelsField });

const loginBody = z.strictObject({
  registry: z.string().min(1),
  username: z.string().min(1),
  password: z.string().min(1),
});

async function checked(request: Request<Parts>, login: RegistryLogin): Promise<LoginCheck> {
  try {
    return await memberOf(request).engine.checkLogin(login);
  } catch (error) {
    throw new ApiError('NOT_ALLOWED', `${login.registry} rejected this login: ${firstLineOf(error)}`);
  }
}

function kindIn({ params }: Request): FileKind {
  const kind = FILE_KINDS.find((known) => known === params['kind']);
  if (kind) return kind;
  throw new ApiError(
    'BAD_REQUEST',
    `'${params['kind']}' is not a kind of file: use ${FILE_KINDS.join(', ')}`,
  );
}

export const files = {
  'GET /files/:kind': async (request) => {
    const kind = kindIn(request);
    return read(request, (state) => ({
      data: listFiles(state, kind),
      warnings: kind === 'secret' ? exposureLines(state) : [],
    }));
  },
  'GET /configs/:name': async (request) => ({
    data: read(request, (state) => {
      const name = request.params['name'] ?? '';
      const newest = newestOf(state.table, 'config', name);
      const content = newest && backupFileOf(state, newest, false).content;
      return (
        content ??
        orFail<never>(
          notFound(
            'config',
            name,
            listFiles(state, 'config').map((one) => one.name),
          ),
        )
      );
    }),
  }),
  'POST /files': (request) => {
    const { stack = null, ...file } = readBody(setBody, request.body);
    return command(request, {
      command: 'setFile',
      file: contentOf(file),
      stack,
      ...releaseIn(request.query),
    });
  },
  'POST /files/:kind/:name/labels': (request) => {
    const { labels } = readBody(labelsBody, request.body);
    const [kind, name] = [kindIn(request), request.params['name'] ?? ''];
    if (kind !== 'config' && kind !== 'secret') throw new ApiError('BAD_REQUEST', `a ${kind} has no labels`);
    const held = read(request, (state) => swarmFiles(state, kind)).find(({ Spec }) => Spec.Name === name);
    if (!held) throw new ApiError('NOT_FOUND', `no such ${kind}: ${name}`);
    return command(request, {
      command: 'editFile',
      kind,
      name,
      labels,
      bytes: null,
      version: held.Version.Index,
    });
  },
  'POST /logins': async (request) => {
    const { registry, ...login } = readBody(loginBody, request.body);
    const { unchecked, identitytoken } = await checked(request, { registry, ...login });
    const text = JSON.stringify(identitytoken ? { identitytoken } : login);
    const file = {
      kind: 'login',
      name: registry,
      bytes: new Uint8Array(Buffer.from(text)),
      isFolder: false,
    } as const;
    const answer = await command<StoredFile>(request, { command: 'setFile', file, stack: null });
    return { ...answer, data: { ...answer.data, unchecked: unchecked ?? null } };
  },
  'DELETE /files/:kind/:name': (request) =>
    command(request, { command: 'removeFile', kind: kindIn(request), name: request.params['name'] ?? '' }),
} satisfies Partial<Handlers<Parts>>;
