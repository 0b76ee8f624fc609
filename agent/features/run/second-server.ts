/**
 * Keeps a one-off command from starting a second server on the files of a running database (rule D16). A migration may
 * resemble its server, so elsewhere there is only a warning. The command fails at once: if it waited, it would start
 * during the next restart of the database.
 */

import { isOneOff } from '../../../protocol/auction/slots/one-off.ts';
import { runningClaims } from '../../../protocol/auction/slots/slots.ts';
import { hasLiveTasks } from '../../../protocol/auction/slots/task-hosts.ts';
import type { RunSettings } from '../../../protocol/base/contract/run.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { cleanPath } from '../../../protocol/base/formats/folder.ts';
import { repositoryOf } from '../../../protocol/base/formats/image-name.ts';
import { ONE_OFF_LABEL } from '../../../protocol/base/formats/labels.ts';
import type { State } from '../../../protocol/base/state.ts';
import { sameValue } from '../../../protocol/base/wire/same.ts';
import { serviceNamed } from '../../../protocol/model/services/find.ts';
import { imageIn } from '../../../protocol/model/services/image.ts';
import { allMountsIn } from '../../../protocol/model/services/options/mounts.ts';
import type { Service } from '../../../protocol/model/services/read.ts';
import { isDatabasePath } from '../../../protocol/model/volumes/anonymous.ts';
import { writtenSourcesOf } from '../../../protocol/model/volumes/of-slot.ts';
import { allowsOtherWriters } from '../../../protocol/model/volumes/writers.ts';
import { ApiError } from '../../base/api-error.ts';
import { type Asking, answersOf } from '../../between/calls/ask-hosts.ts';
import { platformsCall } from '../images/call-platforms.ts';
import type { Images } from '../images/open.ts';

export type AskingImages = Asking & { images: Pick<Images, 'platforms'> };

/** Without an answer, only the commands in the specifications are compared. */
const ASK_MS = 2_000;

const databaseVolumesOf = ({ TaskTemplate }: ServiceSpec): string[] =>
  allMountsIn(TaskTemplate).flatMap((mount) =>
    mount.Type !== 'tmpfs' && mount.Source && !mount.ReadOnly && isDatabasePath(cleanPath(mount.Target))
      ? mount.Source
      : [],
  );

/** A tool with an image of its own, such as one for backups, may mount the database's folder too. */
const hasSameProgram = (oneOff: ServiceSpec, { ownName, spec }: Service): boolean =>
  oneOff.Labels?.[ONE_OFF_LABEL] === ownName || repositoryOf(imageIn(oneOff)) === repositoryOf(imageIn(spec));

function databasesBeside(state: State, oneOff: ServiceSpec): { server: Service; volume: string }[] {
  const own = databaseVolumesOf(oneOff);
  return [...state.services.values()].flatMap((server) => {
    const volume = databaseVolumesOf(server.spec).find((source) => own.includes(source));
    if (volume === undefined || isOneOff(server) || !hasSameProgram(oneOff, server)) return [];
    return hasLiveTasks(state, server) ? { server, volume } : [];
  });
}

/** Asks the hosts of a service for the default command of its image. */
async function imageCommandsOf(member: AskingImages, server: Service): Promise<string[][]> {
  const claims = member.loop.read((state) => runningClaims(state, server));
  const hosts = [...new Set(claims.map(({ row }) => row.origin))];
  const images = [...new Set(claims.map(({ body }) => body.imageId ?? body.image))];
  const asked = await platformsCall.ask(member, hosts, ASK_MS, { images }, { isOptional: true });
  return answersOf(asked).flatMap(({ answer }) => answer.copies.map(({ command = [] }) => command));
}

function startsServer(oneOff: ServiceSpec, server: ServiceSpec, ofImage: string[][]): boolean {
  const { Command: entrypoint = [], Args: args = [] } = oneOff.TaskTemplate.ContainerSpec;
  const { Command: serverEntrypoint = [], Args: serverArgs = [] } = server.TaskTemplate.ContainerSpec;
  const ownEntrypoint = sameValue(entrypoint, serverEntrypoint) ? [] : entrypoint;
  // Docker's API writes `[""]` for no entrypoint.
  const words = [...ownEntrypoint.filter(Boolean), ...args];
  // The entrypoints of database images hand leading options to the server.
  if (words[0] === undefined || words[0].startsWith('-')) return true;
  return [serverArgs, [...serverEntrypoint, ...serverArgs], ...ofImage].some(
    (command) => command.length > 0 && command.every((word, at) => words[at] === word),
  );
}

/** Throws ApiError if the command would be a second server on the files of a database. */
export async function refuseSecondServer(member: AskingImages, oneOff: ServiceSpec): Promise<void> {
  if (allowsOtherWriters(oneOff)) return;
  for (const { server, volume } of member.loop.read((state) => databasesBeside(state, oneOff))) {
    if (!startsServer(oneOff, server.spec, await imageCommandsOf(member, server))) continue;
    const { name } = server;
    throw new ApiError(
      'BAD_REQUEST',
      `this would start a second server on ${volume}, which ${name} is writing: give another command, use \`shoal exec ${name} COMMAND\`, or run \`shoal stop ${name}\` first`,
    );
  }
}

/** Returns a warning if the service's own command is to run beside its tasks, on their data. */
export function secondCopyWarning(state: State, oneOff: ServiceSpec, settings: RunSettings): string | null {
  if (settings.command?.length || settings.entrypoint || allowsOtherWriters(oneOff)) return null;
  const service = serviceNamed(state, oneOff.Labels?.[ONE_OFF_LABEL] ?? '');
  if (!service || !hasLiveTasks(state, service)) return null;
  const volumes = writtenSourcesOf(oneOff).filter((source) =>
    writtenSourcesOf(service.spec).includes(source),
  );
  if (volumes.length === 0) return null;
  return `without a command this starts a second copy of ${service.name}, and both write to ${volumes.join(', ')}`;
}
