/**
 * Keeps a one-off command from starting a second server on the files of a running database (rule D16). A
 * migration may resemble its server, so elsewhere there is only a warning. The command fails at once: if it
 * waited, it would start during the next restart of the database.
 */

import { runningClaims } from '../../../protocol/auction/slots/slots.ts';
import { hasLiveTasks } from '../../../protocol/auction/slots/task-hosts.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { RUNS_SERVER_OF_LABEL } from '../../../protocol/base/formats/labels.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { liveHosts } from '../../../protocol/membership/verdict/view.ts';
import { specImage } from '../../../protocol/model/services/image.ts';
import { isOneOff, type Service } from '../../../protocol/model/services/read.ts';
import {
  databasesSharedWith,
  startsDatabase,
  writesDatabase,
} from '../../../protocol/views/queries/second-server.ts';
import { ApiError } from '../../base/api-error.ts';
import { type AskContext, answeredOnly } from '../../between/calls/ask-hosts.ts';
import { platformsCall } from '../images/call-platforms.ts';
import type { ImageManager } from '../images/open.ts';

export type ImageQueryContext = AskContext & { images: Pick<ImageManager, 'platforms'> };

/** Without an answer, only the commands in the specifications are compared. */
const ASK_MS = 2_000;

/** Asks for the default command of a service's image. If it has no task, any host may have that image. */
async function imageCommandsOf(
  member: ImageQueryContext,
  spec: ServiceSpec,
  server?: Service,
): Promise<string[][]> {
  const claims = server ? member.loop.read((state) => runningClaims(state, server)) : [];
  const isRunning = claims.length > 0;
  const hosts = [...new Set(isRunning ? claims.map(({ row }) => row.origin) : member.loop.read(liveHosts))];
  const images = isRunning
    ? [...new Set(claims.map(({ body }) => body.imageId ?? body.image))]
    : [specImage(spec)];
  const asked = await platformsCall.ask(member, hosts, ASK_MS, { images }, { isOptional: true });
  return answeredOnly(asked).flatMap(({ answer }) => answer.copies.map(({ command = [] }) => command));
}

/**
 * Throws ApiError if the command would be a second server on the files of a database. If it is the only one,
 * it gets the label that keeps the database's tasks waiting. `original` may be in a file only.
 */
export async function checkedAsServer(
  member: ImageQueryContext,
  oneOff: ServiceSpec,
  original: ServiceSpec,
): Promise<ServiceSpec> {
  if (!member.loop.read((state) => writesDatabase(state, oneOff))) return oneOff;
  const isServerOf = async (spec: ServiceSpec, server?: Service): Promise<boolean> =>
    startsDatabase(oneOff, spec, []) ||
    startsDatabase(oneOff, spec, await imageCommandsOf(member, spec, server));
  const shared = member.loop.read((state) => databasesSharedWith(state, oneOff));
  const isDeployed = shared.some(({ server }) => server.name === original.Name);
  const idle = !isDeployed && (await isServerOf(original)) ? [original.Name] : [];
  for (const { server, volume } of shared) {
    if (!(await isServerOf(server.spec, server))) continue;
    if (member.loop.read((state) => hasLiveTasks(state, server))) throw secondServerError(server, volume);
    idle.push(server.ownName);
  }
  if (idle.length === 0) return oneOff;
  const { TaskTemplate: task } = oneOff;
  const Labels = { ...task.ContainerSpec.Labels, [RUNS_SERVER_OF_LABEL]: idle.join() };
  return { ...oneOff, TaskTemplate: { ...task, ContainerSpec: { ...task.ContainerSpec, Labels } } };
}

function secondServerError(server: Service, volume: string): ApiError {
  const { name } = server;
  const ending = isOneOff(server) ? shoalCommand('service', 'rm', name) : shoalCommand('stop', name);
  return new ApiError(
    'BAD_REQUEST',
    `this would start a second server on ${volume}, which ${name} is writing: give another command, use \`${shoalCommand('exec', name, 'COMMAND')}\`, or run \`${ending}\` first`,
  );
}
