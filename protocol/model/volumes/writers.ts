/**
 * Decides whether a running container that writes a task's volume keeps the task from starting (rule D16).
 * The engine lists such containers right before each start, since most of them are not tasks of this host.
 */

import type { ServiceSpec } from '../../base/contract/spec.ts';
import type { SoleWriterPlan, VolumeWriterContainer } from '../../base/engine.ts';
import { imageRepository } from '../../base/formats/image-name.ts';
import {
  ALLOW_OTHER_WRITERS_LABEL,
  CLAIM_LABEL,
  ONE_OFF_LABEL,
  RUNS_SERVER_OF_LABEL,
  SERVICE_NAME_LABEL,
} from '../../base/formats/labels.ts';
import { STACK_LABEL } from '../../base/formats/spec.ts';
import { type Slot, slotService, splitClaimId } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { shellQuote, shoalCommand } from '../../base/text/shell-word.ts';
import { isAbsent } from '../services/deferred.ts';
import { isGlobal, isOneOff, type Service } from '../services/read.ts';
import { fieldGroupRow } from '../services/rows.ts';
import { borrowedVolumesOf } from './borrowed.ts';
import { writtenVolumesOf } from './of-slot.ts';
import { areFromOtherComposeFiles } from './sharers.ts';

/**
 * The field group with the ids of services that had left the compose file when this one came, and that write
 * its volumes.
 */
export const FORMER_WRITERS_GROUP = 'Succeeds';

export function formerWriterIdsOf({ table }: State, id: string): string[] {
  const ids = fieldGroupRow(table, id, FORMER_WRITERS_GROUP)?.body.value;
  return Array.isArray(ids) ? ids.filter((one) => typeof one === 'string') : [];
}

export const allowsOtherWriters = ({ Labels }: ServiceSpec): boolean =>
  Labels?.[ALLOW_OTHER_WRITERS_LABEL] === 'true';

/**
 * True if other writers never keep the service's tasks from starting. A one-off command is checked when it is
 * given.
 */
const allowsOthers = (spec: ServiceSpec): boolean => allowsOtherWriters(spec) || isOneOff({ spec });

export const ownAndBorrowedVolumesOf = (state: State, service: Service, slot: Slot): string[] => [
  ...writtenVolumesOf(state, service, slot),
  ...borrowedVolumesOf(state, service, slot),
];

/**
 * Undefined: the task waits for no other writer. `inherited`: volumes of a container that was stopped for
 * this task. Their other writers ran beside that container, and waiting for them now would turn an update
 * into an outage. `anonymous`: the task's anonymous volumes.
 */
export function soleWriterPlanOf(
  state: State,
  service: Service,
  slot: Slot,
  inherited: readonly string[] = [],
  anonymous: readonly string[] = [],
): SoleWriterPlan | undefined {
  const volumes = [...ownAndBorrowedVolumesOf(state, service, slot), ...anonymous].filter(
    (volume) => !inherited.includes(volume),
  );
  if (volumes.length === 0 || allowsOthers(service.spec)) return undefined;
  const { id, ownName, stack, spec } = service;
  const others = [...state.services.values()].filter(
    (other) => other.id !== id && !isAbsent(other) && (other.stack === stack || other.ownName === ownName),
  );
  const isOfFile = (other: Service): boolean =>
    other.stack === stack &&
    other.ownName !== ownName &&
    !areFromOtherComposeFiles(state, id, other.id) &&
    !formerWriterIdsOf(state, id).includes(other.id) &&
    !formerWriterIdsOf(state, other.id).includes(id);
  return {
    volumes,
    slot: isGlobal(spec) ? null : slot,
    service: id,
    name: ownName,
    stack,
    image: spec.TaskTemplate.ContainerSpec.Image,
    partners: others.filter(isOfFile).map((other) => other.id),
    living: Object.fromEntries(others.map((other) => [other.id, other.name])),
  };
}

export const volumeWriterFromLabels = (
  container: string,
  image: string,
  labels: Readonly<Record<string, string>>,
  volumes: string[],
): VolumeWriterContainer => ({
  container,
  image,
  volumes,
  claim: labels[CLAIM_LABEL] ?? null,
  service: labels[SERVICE_NAME_LABEL] ?? null,
  stack: labels[STACK_LABEL] ?? labels['com.docker.compose.project'] ?? null,
  isOneOff: labels[ONE_OFF_LABEL] !== undefined,
  serverOf: labels[RUNS_SERVER_OF_LABEL]?.split(','),
});

export const volumeWrittenByBoth = (
  task: SoleWriterPlan,
  writer: VolumeWriterContainer,
): string | undefined => task.volumes.find((volume) => writer.volumes.includes(volume));

/**
 * True for the containers that share volumes with the task by design: other replicas, services of its file,
 * commands of `shoal run` other than its server.
 */
export function mayWriteBeside(
  task: SoleWriterPlan,
  { claim, isOneOff, serverOf }: VolumeWriterContainer,
): boolean {
  if (claim === null || serverOf?.includes(task.name)) return false;
  const { slot } = splitClaimId(claim);
  const id = slotService(slot);
  return (
    isOneOff ||
    task.partners.includes(id) ||
    (id === task.service && task.slot !== null && slot !== task.slot)
  );
}

/** Returns why the task waits, in one line with what to do. Null: it may start. */
export function whyBlockedByWriter(
  task: SoleWriterPlan,
  writers: readonly VolumeWriterContainer[],
): string | null {
  for (const writer of writers) {
    const volume = volumeWrittenByBoth(task, writer);
    const cause = volume === undefined || mayWriteBeside(task, writer) ? null : causeOf(task, writer);
    if (cause !== null)
      return `waiting for container ${writer.container}, which also writes to ${volume}: ${cause}`;
  }
  return null;
}

function causeOf(
  task: SoleWriterPlan,
  { container, image, claim, service, stack, serverOf }: VolumeWriterContainer,
): string | null {
  if (serverOf?.includes(task.name) && service !== null)
    return `it is a command of \`shoal run\` that runs the same server, so wait for it, or end it with \`${shoalCommand('service', 'rm', service)}\``;
  const id = claim === null ? null : slotService(splitClaimId(claim).slot);
  const living = id === null ? undefined : task.living[id];
  const isOfStack = stack !== null && stack === task.stack;
  const isOfName = id === task.service || service?.replace(/~\d+$/, '') === task.name;
  if (living !== undefined && isOfName)
    return `both sides of a network split have deployed ${task.name}, so remove one of the two services: \`${shoalCommand('service', 'rm', living === task.name ? `${living}~2` : living)}\``;
  if (living !== undefined && isOfStack)
    return `one of the two services is no longer in the compose file, so remove it with \`shoal deploy --prune\`, or deploy both together`;
  if (id !== null && (isOfName || isOfStack))
    return `it is an old task; if it does not stop by itself, run \`docker stop ${shellQuote(container)}\` on this host`;
  if (isOfStack)
    return `it belongs to the Compose project or Swarm stack ${stack}, so stop that first; \`shoal deploy --replace-compose\` replaces a Compose project`;
  return imageRepository(image) === imageRepository(task.image)
    ? 'it runs the same image, so stop it first, or write `x-shoal: {allow_other_writers: true}`'
    : null;
}
