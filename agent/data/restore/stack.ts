/** The operation that brings a stack back from a scheduled backup. Data comes first, so that no task starts on an empty volume (rule G8). */

import { z } from 'zod';
import type { RestoredStack, StackItem } from '../../../protocol/base/contract/recover.ts';
import { failure } from '../../../protocol/base/failures/errors.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { bytes } from '../../../protocol/base/text/bytes.ts';
import { ENCRYPT_COMMAND } from '../../../protocol/base/words/encryption.ts';
import type { Refill } from '../../../protocol/control/commands/volumes/refill.ts';
import { read } from '../../../protocol/model/objects/store.ts';
import { encryption, OVERLAY } from '../../../protocol/model/objects/types/encryption.ts';
import { backupSettingsOf } from '../../../protocol/model/services/backups.ts';
import { isBuilt } from '../../../protocol/model/services/options/built.ts';
import { homeOf } from '../../../protocol/model/volumes/home.ts';
import { isOfSource } from '../../../protocol/model/volumes/of-slot.ts';
import { ApiError } from '../../base/api-error.ts';
import { peerOf } from '../../between/calls/reach.ts';
import { type Report, withOutcome } from '../../between/operations/operation.ts';
import type { OwnRoutes, RouteRequest } from '../../between/operations/own-routes.ts';
import type { Planned } from '../../between/operations/registry.ts';
import { readBody } from '../../features/inputs/body.ts';
import { refuseWorker } from '../../features/inputs/worker.ts';
import { type Answer, commandAt } from '../../loop/core.ts';
import { dataAtOf } from '../backups/layout.ts';
import { choiceBody, formerNote, keptText, planData } from './data.ts';
import {
  changesOf,
  type Definition,
  readDefinition,
  restoreDefinition,
  specsToCreate,
} from './definition.ts';
import { fillVolume, loadImage } from './fill.ts';
import { findStackBackup, type SavedVolume, secondOf } from './find.ts';
import type { Restoring } from './write.ts';

const restoreBody = choiceBody.extend({
  keepData: z.boolean().default(false),
  hosts: z.array(z.string()).default([]),
  dryRun: z.boolean().default(false),
});

interface Work extends z.infer<typeof restoreBody>, Awaited<ReturnType<typeof findStackBackup>> {
  member: Restoring;
  routes: OwnRoutes;
  definition: Definition;
  report: Report;
  cancelled: AbortSignal;
}

/** One volume of the backup, and what becomes of it. */
type Step = Exclude<Refill, { action: 'refuse' }> & { saved: SavedVolume; isShared: boolean };

export function beginStackRestore(
  member: Restoring,
  request: RouteRequest,
  routes: OwnRoutes,
): Planned<Answer<RestoredStack>> {
  const options = readBody(restoreBody, request.body ?? {});
  const stack = request.params['stack'] ?? '';
  refuseWorker(member);
  return {
    title: `${options.dryRun ? 'plan to ' : ''}restore the stack ${stack}`,
    isCancellable: true,
    shortfall({ data: { items } }) {
      const missing = items.filter(({ result }) => result === 'missing').length;
      return missing === 0 ? null : failure('NOT_RUNNING', `${missing} of ${items.length} not restored yet`);
    },
    async run(report, cancelled) {
      report({ step: `reading the backups of ${stack}` });
      const found = await findStackBackup(member, stack, options, cancelled);
      const definition = await readDefinition(routes, found.manifest, options.hosts);
      return { data: await restore({ ...options, ...found, member, routes, definition, report, cancelled }) };
    },
  };
}

async function restore(work: Work): Promise<RestoredStack> {
  const { member, routes, definition, manifest, dryRun, report, cancelled } = work;
  if (definition.isEncrypted) refusePlain(work);
  const { steps, able } = await planSteps(work);
  const at = secondOf(manifest.at);
  const filled: string[] = [];
  let images = manifest.images.map(({ image }) => imageItem(image));
  try {
    if (!dryRun) {
      report({ message: `the backup is from ${secondOf(dataAtOf(manifest))}` });
      await restoreVolumes(work, steps, filled);
      images = await restoreImages(work, able);
      cancelled.throwIfAborted();
    }
    const { items, services } = await restoreDefinition(routes, definition, dryRun);
    const volumes = steps.map((step) => volumeItem(member, step));
    const notes = [...notesOf(work, steps), ...services.flatMap(({ result }) => result.notes ?? [])];
    return { stack: definition.stack, at, items: [...volumes, ...images, ...items], notes, services };
  } catch (error) {
    if (filled.length === 0) throw error;
    const rest = `${filled.join(', ')} restored completely: to continue, repeat the command with --keep-data --at ${at}`;
    throw withOutcome(error, rest);
  }
}

/** Encryption is a setting of the whole mesh, so the operator must have chosen it either way. */
function refusePlain({ member, definition }: Work): void {
  if (member.loop.read((state) => read(state, encryption, OVERLAY))) return;
  throw new ApiError(
    'NOT_ALLOWED',
    `${definition.stack} ran in a mesh that encrypted its traffic: run \`${ENCRYPT_COMMAND}\` first, or \`shoal network encrypt off\` to restore without encryption`,
  );
}

/** Throws before anything is changed if a volume has no host, or has data that the operator may not know of. */
async function planSteps(work: Work): Promise<{ steps: Step[]; able: HostId[] }> {
  const { member, routes, definition, repository, manifest, keepData } = work;
  const volumes = (definition.stored.volumes ?? []).slice(0, manifest.volumes.length);
  const specs = specsToCreate(definition.stored, await changesOf(routes, definition));
  const { plan, able } = await planData(member, repository, specs, volumes);
  const steps = plan.map((refill, at): Step => {
    if (refill.action === 'refuse') throw new ApiError('BAD_REQUEST', refill.why);
    return { ...refill, saved: manifest.volumes[at]!, isShared: volumes[at]!.isShared };
  });
  const kept = steps.flatMap((step) =>
    step.action === 'keep' ? keptText(member, step.saved.name, step) : [],
  );
  if (kept.length === 0 || keepData) return { steps, able };
  throw new ApiError(
    'BAD_REQUEST',
    `${kept.join(', and ')}: add --keep-data to restore only the rest, or replace a volume with \`shoal volume restore VOLUME --at TIME --overwrite\``,
  );
}

/** Adds each volume to `filled` once it is whole. */
async function restoreVolumes(work: Work, steps: readonly Step[], filled: string[]): Promise<void> {
  const { member, repository, report, cancelled } = work;
  const hosts = new Map<string, HostId>();
  // A bind mount that lies in another one comes after it, and replaces the files that came with it.
  for (const { action, saved, host, isShared } of steps.toSorted((a, b) =>
    a.saved.name < b.saved.name ? -1 : 1,
  )) {
    const volume = saved.name;
    if (action === 'fill') {
      report({ step: `restoring ${volume} on ${peerOf(member, host).name}` });
      const isInner = filled.some((outer) => volume.startsWith(`${outer}/`) && hosts.get(outer) === host);
      await fillVolume(member, { repository, saved, volume, host, isShared, isInner }, report, cancelled);
      hosts.set(volume, host);
      filled.push(volume);
    } else if (member.loop.read((state) => homeOf(state, volume) !== host))
      await commandAt(member, { command: 'useVolume', volume, host, isThere: true, isShared });
  }
}

/** Hosts fetch a built image from each other. They would ask a registry for any other, so each host loads that itself. */
async function restoreImages(work: Work, able: readonly HostId[]): Promise<StackItem[]> {
  const { member, repository, manifest, definition, report, cancelled } = work;
  const built = definition.stored.services.flatMap(({ spec }) =>
    isBuilt(spec) ? spec.TaskTemplate.ContainerSpec.Image : [],
  );
  const items: StackItem[] = [];
  for (const saved of manifest.images) {
    report({ step: `restoring the image ${saved.image}` });
    const hosts = built.includes(saved.image) ? [member.identity.host] : able;
    const loads = hosts.map((host) => loadImage(member, { repository, saved, host }, report, cancelled));
    await Promise.allSettled(loads);
    const answers = await Promise.all(loads);
    const keepers = hosts.filter((_, at) => answers[at]?.isKept).map((host) => peerOf(member, host).name);
    items.push(imageItem(saved.image, keepers, keepers.length > 0 && keepers.length === hosts.length));
  }
  return items;
}

/** `keepers`: the hosts that had an image of this name, which may differ from the saved one */
function imageItem(name: string, keepers: readonly string[] = [], isKept = false): StackItem {
  const detail = keepers.length > 0 ? `the current image is kept on ${keepers.join(', ')}` : null;
  return { type: 'image', name, result: isKept ? 'kept' : 'restored', detail };
}

function volumeItem(member: Restoring, step: Step): StackItem {
  const { name } = peerOf(member, step.host);
  return step.action === 'fill'
    ? {
        type: 'volume',
        name: step.saved.name,
        result: 'restored',
        detail: `${bytes(step.saved.bytes)} on ${name}`,
      }
    : { type: 'volume', name: step.saved.name, result: 'kept', detail: `the current files on ${name}` };
}

function notesOf({ member, definition, foreign }: Work, steps: readonly Step[]): string[] {
  const { stack, stored } = definition;
  const notes = steps.flatMap((step) =>
    step.action === 'fill' && step.former ? formerNote(member, step.saved.name, step.former) : [],
  );
  const withOwn = stored.services.flatMap(({ spec }) =>
    backupSettingsOf(spec).flatMap(({ volume }) => volume ?? []),
  );
  for (const { action, saved } of steps)
    if (action === 'fill' && withOwn.some((source) => isOfSource(source, saved.name)))
      notes.push(
        `${saved.name} also has backups of its own, which may be newer: \`shoal volume restore ${saved.name} --at latest --overwrite\` restores the newest`,
      );
  if (stored.mesh !== member.identity.mesh)
    notes.push(
      `${stack} keeps its schedules, and this mesh now backs it up too: if the old mesh still runs the stack, use a different backup address in one of the two meshes`,
    );
  if (foreign)
    notes.push(
      `another mesh has made earlier backups of ${stack}: --at ${secondOf(foreign.at)} chooses the latest of those`,
    );
  return notes;
}
