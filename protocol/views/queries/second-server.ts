/** Tells whether a command or service would be a second server on the files of a running one (rule D16). */

import { hasLiveTasks } from '../../auction/slots/task-hosts.ts';
import type { OneOffOverrides } from '../../base/contract/run.ts';
import type { ServiceSpec } from '../../base/contract/spec.ts';
import { imageRepository } from '../../base/formats/image-name.ts';
import { ONE_OFF_LABEL, RUNS_SERVER_OF_LABEL } from '../../base/formats/labels.ts';
import type { State } from '../../base/state.ts';
import { sameValue } from '../../base/wire/same.ts';
import { serviceNamed } from '../../model/services/find.ts';
import { specImage } from '../../model/services/image.ts';
import { hasJobMode, isOneOff, replicasOf, type Service } from '../../model/services/read.ts';
import { borrowedMountsOf, dataNameOf, ownMountsOf } from '../../model/volumes/borrowed.ts';
import { isDatabaseMount } from '../../model/volumes/database.ts';
import { writtenSourcesOf } from '../../model/volumes/of-slot.ts';
import { allowsOtherWriters } from '../../model/volumes/writers.ts';

const databaseVolumesOf = (state: State, spec: ServiceSpec): string[] =>
  [...ownMountsOf(state, spec), ...borrowedMountsOf(state, spec)]
    .filter(({ owner, path }) => isDatabaseMount(owner, path))
    .map(dataNameOf);

export const writesDatabase = (state: State, spec: ServiceSpec): boolean =>
  !allowsOtherWriters(spec) && databaseVolumesOf(state, spec).length > 0;

const runsServer = ({ TaskTemplate }: ServiceSpec): boolean =>
  TaskTemplate.ContainerSpec.Labels?.[RUNS_SERVER_OF_LABEL] !== undefined;

export const isLasting = (spec: ServiceSpec): boolean =>
  !isOneOff({ spec }) && !hasJobMode(spec) && replicasOf(spec) > 0;

/** A tool with an image of its own, such as one for backups, may mount the database's folder too. */
const hasSameProgram = (oneOff: ServiceSpec, { ownName, spec }: Service): boolean =>
  oneOff.Labels?.[ONE_OFF_LABEL] === ownName ||
  imageRepository(specImage(oneOff)) === imageRepository(specImage(spec));

/**
 * Lists the databases whose files a command or new service would write with the same program. These include
 * other commands that run a server.
 */
export function databasesSharedWith(
  state: State,
  oneOff: ServiceSpec,
): { server: Service; volume: string }[] {
  const own = databaseVolumesOf(state, oneOff);
  const writers = [...state.services.values()].flatMap((server) => {
    const volume = databaseVolumesOf(state, server.spec).find((source) => own.includes(source));
    return volume === undefined ? [] : { server, volume };
  });
  // A tool that only runs on demand, beside another program that is running, is not the database's server.
  const lasting = writers.map(({ server }) => server).filter(({ spec }) => isLasting(spec));
  const isTool =
    lasting.some((server) => hasLiveTasks(state, server)) &&
    !lasting.some((server) => hasSameProgram(oneOff, server));
  return writers.filter(
    ({ server }) =>
      hasSameProgram(oneOff, server) && (!isOneOff(server) || (!isTool && runsServer(server.spec))),
  );
}

/** `ofImage` has the default commands of the server's image. */
export function startsDatabase(oneOff: ServiceSpec, server: ServiceSpec, ofImage: string[][]): boolean {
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

/** Returns a warning if the service's own command is to run beside its tasks, on their data. */
export function secondWriterWarning(
  state: State,
  oneOff: ServiceSpec,
  settings: OneOffOverrides,
): string | null {
  if (settings.command?.length || settings.entrypoint || allowsOtherWriters(oneOff)) return null;
  const service = serviceNamed(state, oneOff.Labels?.[ONE_OFF_LABEL] ?? '');
  if (!service || !hasLiveTasks(state, service)) return null;
  const volumes = writtenSourcesOf(oneOff).filter((source) =>
    writtenSourcesOf(service.spec).includes(source),
  );
  if (volumes.length === 0) return null;
  return `without a command this starts a second copy of ${service.name}, and both write to ${volumes.join(', ')}`;
}
