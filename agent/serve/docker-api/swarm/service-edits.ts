/** The routes that create, change and roll back services. */

import { randomBytes } from 'node:crypto';
import type { DeployResult } from '../../../../protocol/base/contract/api.ts';
import type { ServiceSpec } from '../../../../protocol/base/contract/spec.ts';
import { CONFIRM_ALL } from '../../../../protocol/base/failures/consent.ts';
import { digestOf, familiarImageName, withoutDigest } from '../../../../protocol/base/formats/image-name.ts';
import type { Command } from '../../../../protocol/base/input.ts';
import type { ServiceEditBase } from '../../../../protocol/control/commands/deploy/edit-service.ts';
import { refuseLostFileVersions } from '../../../../protocol/control/guards/lost-files.ts';
import { specImage } from '../../../../protocol/model/services/image.ts';
import { previousSpecOf } from '../../../../protocol/model/services/last-edit.ts';
import type { Service } from '../../../../protocol/model/services/read.ts';
import { isServiceOverwritten } from '../../../../protocol/model/services/rows.ts';
import { SERVICE_BODY_KEYS } from '../../../../protocol/views/swarm/api-keys.ts';
import {
  isOfStackDeploy,
  keptSettingWords,
  mergeDockerClientSpec,
  parseDockerClientSpec,
  unsaidSettingLabels,
} from '../../../../protocol/views/swarm/given-spec.ts';
import { OUT_OF_SEQUENCE_FAILURE } from '../../../../protocol/views/swarm/objects.ts';
import { gatherVolumeFindings } from '../../../data/volumes/find.ts';
import { findImagePlatforms } from '../../../features/gather/platforms.ts';
import { resolveImageTags } from '../../../features/gather/tags.ts';
import {
  DockerError,
  type DockerReply,
  type DockerRequest,
  type DockerRoutes,
  forAdmins,
} from '../handler.ts';
import { deployAfterBackup } from './backup-first.ts';
import { readSwarm, requireSwarmMember, toSwarmError } from './core.ts';
import { objectVersionParam, readSwarmBody } from './input.ts';
import { withImageOfStackFile } from './moved-tags.ts';
import { registryLoginFiles, registryLoginIn, takeFailedTagLookup } from './registry.ts';
import { namedService } from './services.ts';

/** Parameters of the request that dockerode repeats in the body. */
const PARAMETER = /^(version|registryAuthFrom|rollback|authconfig|abortSignal|id)$/i;
const MAX_NAMED = 10;

/** Reads the body, with a warning that names ignored keys: such a key may be a misspelt setting. */
async function serviceBody(request: DockerRequest) {
  const ignored: string[] = [];
  const body = await readSwarmBody(request, SERVICE_BODY_KEYS, ignored);
  const named = ignored.filter((key) => !PARAMETER.test(key)).slice(0, MAX_NAMED);
  const warnings =
    named.length > 0 ? [`ignored, since Docker's API has no such key: ${named.join(', ')}`] : [];
  return { body, warnings };
}

async function create(request: DockerRequest): Promise<DockerReply> {
  const { body: given, warnings } = await serviceBody(request);
  const body = { Name: `service-${randomBytes(4).toString('hex')}`, ...given };
  const sent = readSwarm(request, (state) => parseDockerClientSpec(state, body));
  const { spec, warnings: ofImage } = await withImageOfStackFile(request, sent);
  const { id, findings } = await store(request, spec, 'new', { isOfFile: isOfStackDeploy(spec) });
  const Warnings = [...warnings, ...ofImage, ...warningsOf(findings)];
  return { status: 201, body: { ID: id, ...(Warnings.length > 0 && { Warnings }) } };
}

async function update(request: DockerRequest): Promise<DockerReply> {
  const { body, warnings } = await serviceBody(request);
  const version = objectVersionParam(request, 'service');
  const held = namedService(request);
  if (held.conflict !== null)
    throw new DockerError(
      409,
      `${held.name} has the same name as an older service: remove one of the two first`,
    );
  const rollback = request.query.get('rollback') || 'none';
  const isRollback = rollback === 'previous';
  if (!isRollback && rollback !== 'none')
    throw new DockerError(400, `unrecognized rollback option ${rollback}: write previous`);
  const { spec, kept, isOfFile } = isRollback
    ? { spec: previousSpec(request, held), kept: [], isOfFile: false }
    : await changedSpec(request, held, body);
  const edit = { id: held.id, version, isRollback };
  const asksRegistry = !isRollback && dropsDigest(held.spec, spec);
  const { changed, findings } = await store(request, spec, edit, { asksRegistry, isOfFile }).catch(
    (error) => {
      // A kept label may name a volume that the file no longer has.
      if (error instanceof DockerError && error.status === 400)
        error.message = [error.message, ...kept].join('; ');
      throw error;
    },
  );
  // The neighbours have confirmed the change. A neighbour may have accepted a later change meanwhile, and the
  // client must be told.
  if (readSwarm(request, (state) => isServiceOverwritten(state, held.id, changed)))
    throw toSwarmError(OUT_OF_SEQUENCE_FAILURE);
  const Warnings = [...warnings, ...kept, ...warningsOf(findings)];
  return { body: { Warnings: Warnings.length > 0 ? Warnings : null } };
}

/** Docker's clients print every warning, so they get none that needs no action. */
const warningsOf = (findings: DeployResult['findings'] = []): string[] =>
  findings.filter(({ level }) => level !== 'info').map(({ text }) => text);

function previousSpec(request: DockerRequest, held: Service): ServiceSpec {
  const before = readSwarm(request, (state) => previousSpecOf(state, held));
  if (!before) throw new DockerError(400, `service ${held.name} does not have a previous spec`);
  return readSwarm(
    request,
    (state) => refuseLostFileVersions(state, before) ?? { ...before, Name: held.name },
  );
}

/** `kept`: notes about the settings that stay although the client has not sent them. */
async function changedSpec(request: DockerRequest, held: Service, body: Record<string, unknown>) {
  const given = readSwarm(request, (state) => parseDockerClientSpec(state, { Name: held.name, ...body }));
  if (given.Name !== held.name) throw new DockerError(501, 'renaming services is not supported');
  const merged = (sent: ServiceSpec): ServiceSpec =>
    readSwarm(request, (state) => mergeDockerClientSpec(state, held.spec, sent, request.version));
  const settled = await withImageOfStackFile(request, given, merged(given));
  const settings = readSwarm(request, (state) => keptSettingWords(state, held.spec, given));
  const labels = unsaidSettingLabels(held.spec, given);
  const kept = [...keptSettingNotes(held.name, settings), ...keptLabelNotes(held.name, labels)];
  kept.push(...settled.warnings);
  return { spec: merged(settled.spec), kept, isOfFile: isOfStackDeploy(given) };
}

function keptSettingNotes(service: string, settings: string[]): string[] {
  if (settings.length === 0) return [];
  return [
    `${service} keeps the settings of \`shoal deploy\` that Docker's client cannot send (${settings.join(', ')}): to change or remove one, deploy your file with \`shoal deploy\``,
  ];
}

function keptLabelNotes(service: string, keys: string[]): string[] {
  if (keys.length === 0) return [];
  const command = `docker service update ${keys.map((key) => `--label-rm ${key}`).join(' ')} ${service}`;
  return [`${service} keeps the settings that your file may have under x-shoal: \`${command}\` removes them`];
}

/**
 * True if the update only removes the image's digest. Docker's clients resolve digests themselves, so a
 * client that removes the digest asks for the newest image of the tag.
 */
const dropsDigest = (held: ServiceSpec, spec: ServiceSpec): boolean =>
  digestOf(specImage(held)) !== null &&
  familiarImageName(withoutDigest(specImage(held))) === familiarImageName(specImage(spec));

async function store(
  request: DockerRequest,
  spec: ServiceSpec,
  edit: ServiceEditBase,
  { asksRegistry = false, isOfFile = false } = {},
): Promise<DeployResult> {
  const member = requireSwarmMember(request);
  const files = registryLoginFiles(request, specImage(spec));
  // The guards treat a compose file differently from a command, although Docker's client tells nothing about
  // it.
  const project = isOfFile && edit !== 'new' ? {} : undefined;
  const wanted = { command: 'deploy', stack: null, services: [spec], files, edit, project } satisfies Command;
  const failed = edit === 'new' || edit.isRollback ? undefined : takeFailedTagLookup(member, specImage(spec));
  const [volumes, tags] = await Promise.all([
    gatherVolumeFindings(member, wanted),
    failed ?? (asksRegistry ? resolveImageTags(member, wanted, registryLoginIn(request)) : {}),
  ]);
  const platforms = await findImagePlatforms(member, wanted, tags);
  const [stored] = await deployAfterBackup(request, {
    ...wanted,
    ...(!isOfFile && { confirm: CONFIRM_ALL }),
    volumes,
    tags,
    platforms,
  });
  return stored;
}

export const SERVICE_EDIT_ROUTES: DockerRoutes = {
  'POST /services/create': forAdmins(create),
  'POST /services/:id/update': forAdmins(update),
};
