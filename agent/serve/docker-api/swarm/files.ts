/** The routes of `docker config` and `docker secret`. No answer has the content of a secret. */

import { z } from 'zod';
import { object, optional, ShapeError, text, type Validator } from '../../../../protocol/base/wire/shape.ts';
import { readFileContent } from '../../../../protocol/model/objects/files/content.ts';
import { newestFileVersion } from '../../../../protocol/model/objects/files/versions.ts';
import { labelsShape } from '../../../../protocol/model/objects/types/shapes.ts';
import { listStoredFiles } from '../../../../protocol/views/queries/files.ts';
import { CONFIG_SECRET_BODY_KEYS } from '../../../../protocol/views/swarm/api-keys.ts';
import { type SwarmFile, type SwarmFileKind, swarmFiles } from '../../../../protocol/views/swarm/files.ts';
import { isFileOverwritten } from '../../../../protocol/views/swarm/lost-edits.ts';
import {
  findSwarmObject,
  inUseFailure,
  nameTaken,
  OUT_OF_SEQUENCE_FAILURE,
  swarmIdFromName,
} from '../../../../protocol/views/swarm/objects.ts';
import { DockerError, type DockerRequest, type DockerRoutes, forAdmins } from '../handler.ts';
import { dockerFiltersOf } from '../input.ts';
import { orSwarmError, readSwarm, swarmCommand, toSwarmError } from './core.ts';
import {
  COMMON_FILTERS,
  idParam,
  matchesExact,
  matchesFilters,
  objectVersionParam,
  readCheckedSwarmBody,
} from './input.ts';

/** Docker skips the line breaks that the `base64` command writes. */
const data: Validator<Uint8Array> = (value, path) => {
  const read = z.base64().safeParse(typeof value === 'string' && value.replace(/[\r\n]/g, ''));
  if (read.success) return new Uint8Array(Buffer.from(read.data, 'base64'));
  throw new ShapeError(`${path}: expected base64`);
};

const fileSpec = object({ Name: optional(text()), Labels: optional(labelsShape), Data: optional(data) });

function routesOf(kind: SwarmFileKind): DockerRoutes {
  const all = (request: DockerRequest): SwarmFile[] => readSwarm(request, (state) => swarmFiles(state, kind));
  const named = (request: DockerRequest): SwarmFile =>
    orSwarmError(findSwarmObject(kind, idParam(request), all(request), ({ ID, Spec }) => [ID, Spec.Name]));
  const shown = (request: DockerRequest, file: SwarmFile): object =>
    kind === 'config' ? withData(request, file) : file;

  /** Returns the name of the file. */
  async function store(request: DockerRequest, held?: SwarmFile): Promise<string> {
    const given = await readCheckedSwarmBody(
      request,
      CONFIG_SECRET_BODY_KEYS[kind],
      fileSpec,
      `this is not supported, since shoal stores the Data of a ${kind} unchanged`,
    );
    const { Name: name = held?.Spec.Name ?? '', Labels: labels = {}, Data: bytes = null } = given;
    if (held && name !== held.Spec.Name)
      throw new DockerError(400, `a ${kind} cannot be renamed: create another one`);
    const version = held ? objectVersionParam(request, kind) : null;
    const edit = { command: 'editFile', kind, name, labels, bytes, version } as const;
    await swarmCommand(request, edit);
    if (readSwarm(request, (state) => isFileOverwritten(state, edit)))
      throw toSwarmError(held ? OUT_OF_SEQUENCE_FAILURE : nameTaken(kind, name));
    return name;
  }

  return {
    [`GET /${kind}s`]: forAdmins((request) => {
      const filters = dockerFiltersOf(request, [...COMMON_FILTERS, 'names']);
      const files = all(request).filter(
        ({ ID, Spec }) =>
          matchesFilters(filters, ID, Spec.Name, Spec.Labels) && matchesExact(Spec.Name, filters.names),
      );
      return { body: files.map((file) => shown(request, file)) };
    }),
    [`GET /${kind}s/:id`]: forAdmins((request) => ({ body: shown(request, named(request)) })),
    [`POST /${kind}s/create`]: forAdmins(async (request) => {
      const name = await store(request);
      return { status: 201, body: { ID: readSwarm(request, (state) => swarmIdFromName(state, kind, name)) } };
    }),
    [`POST /${kind}s/:id/update`]: forAdmins(async (request) => {
      await store(request, named(request));
      return {};
    }),
    [`DELETE /${kind}s/:id`]: forAdmins(async (request) => {
      const name = named(request).Spec.Name;
      const users = readSwarm(request, (state) => listStoredFiles(state, kind)).find(
        (file) => file.name === name,
      )?.services;
      if (users?.length) throw toSwarmError(inUseFailure(kind, name, users));
      await swarmCommand(request, { command: 'removeFile', kind, name });
      return { status: 204 };
    }),
  };
}

/**
 * Adds a config's content. Docker's API cannot represent a folder that is deployed with a service, so a
 * folder has no content.
 */
function withData(request: DockerRequest, file: SwarmFile): object {
  const content = readSwarm(request, (state) =>
    readFileContent(state, newestFileVersion(state.table, 'config', file.Spec.Name)?.id ?? ''),
  );
  if (!content || content.isFolder) return file;
  return { ...file, Spec: { ...file.Spec, Data: Buffer.from(content.bytes).toString('base64') } };
}

export const CONFIG_AND_SECRET_ROUTES: DockerRoutes = { ...routesOf('config'), ...routesOf('secret') };
