/**
 * Keeps a one-off command from starting a second server on the files of a running database (rule D16). A
 * migration may resemble its server, so elsewhere there is only a warning. The command fails at once: if it
 * waited, it would start during the next restart of the database.
 */

import { runningClaims } from '../../../protocol/auction/slots/slots.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import type { Service } from '../../../protocol/model/services/read.ts';
import { databasesSharedWithOneOff, startsDatabase } from '../../../protocol/views/queries/second-server.ts';
import { ApiError } from '../../base/api-error.ts';
import { type AskContext, answeredOnly } from '../../between/calls/ask-hosts.ts';
import { platformsCall } from '../images/call-platforms.ts';
import type { ImageManager } from '../images/open.ts';

export type ImageQueryContext = AskContext & { images: Pick<ImageManager, 'platforms'> };

/** Without an answer, only the commands in the specifications are compared. */
const ASK_MS = 2_000;

/** Asks the hosts of a service for the default command of its image. */
async function imageCommandsOf(member: ImageQueryContext, server: Service): Promise<string[][]> {
  const claims = member.loop.read((state) => runningClaims(state, server));
  const hosts = [...new Set(claims.map(({ row }) => row.origin))];
  const images = [...new Set(claims.map(({ body }) => body.imageId ?? body.image))];
  const asked = await platformsCall.ask(member, hosts, ASK_MS, { images }, { isOptional: true });
  return answeredOnly(asked).flatMap(({ answer }) => answer.copies.map(({ command = [] }) => command));
}

/** Throws ApiError if the command would be a second server on the files of a database. */
export async function refuseSecondDbServer(member: ImageQueryContext, oneOff: ServiceSpec): Promise<void> {
  for (const { server, volume } of member.loop.read((state) => databasesSharedWithOneOff(state, oneOff))) {
    if (!startsDatabase(oneOff, server.spec, await imageCommandsOf(member, server))) continue;
    const { name } = server;
    throw new ApiError(
      'BAD_REQUEST',
      `this would start a second server on ${volume}, which ${name} is writing: give another command, use \`${shoalCommand('exec', name, 'COMMAND')}\`, or run \`${shoalCommand('stop', name)}\` first`,
    );
  }
}
