/** The operation that brings a whole mesh back: settings, volumes, services, DNS names, and last its backups (rules D37 to D39). */
import { z } from 'zod';
import type { RestoredMesh, StackItem } from '../../../protocol/base/contract/recover.ts';
import type { Wanted } from '../../../protocol/base/contract/results.ts';
import { refuseUntilUpgraded } from '../../../protocol/membership/verdict/level.ts';
import { dnsZone } from '../../../protocol/model/objects/types/dns-zone.ts';
import { target } from '../../../protocol/model/objects/types/target.ts';
import { backupSettingsOf } from '../../../protocol/model/services/backups.ts';
import { serviceNamed } from '../../../protocol/model/services/find.ts';
import { backupPlans } from '../../../protocol/views/backups/plans.ts';
import { firstLineOf } from '../../base/system/error-text.ts';
import { withOutcome } from '../../between/operations/operation.ts';
import type { OwnRoutes, RouteRequest } from '../../between/operations/own-routes.ts';
import type { Planned } from '../../between/operations/registry.ts';
import { readBody } from '../../features/inputs/body.ts';
import { orFail } from '../../features/inputs/or-fail.ts';
import { refuseWorker } from '../../features/inputs/worker.ts';
import type { Answer } from '../../loop/core.ts';
import { dataAtOf } from '../backups/layout.ts';
import { holdBackups, resumeBackups, storeMeshBackup } from '../backups/mesh-settings.ts';
import { repositoryBody } from '../backups/request.ts';
import { carryOut, type Result } from '../mesh-backup/carry-out.ts';
import type { Change } from '../mesh-backup/change.ts';
import { isSetting } from '../mesh-backup/encryption.ts';
import type { StoredBackup } from '../mesh-backup/request.ts';
import { untilRunning, type Waiting } from '../replace-compose/watch.ts';
import { choiceBody } from './data.ts';
import { carryOutAll, itemOf, restoreDefinition } from './definition.ts';
import { secondOf } from './find.ts';
import { type FoundMesh, findMesh } from './find-mesh.ts';
import { domainsIn, lookAtNames, takeName } from './names.ts';
import { type MeshPlan, planMesh } from './plan-mesh.ts';
import { replaceWaitingRelease } from './release.ts';
import { newerDataNotes, restoreImages, restoreVolumes, shortfall, volumeItem, type Work } from './steps.ts';
import type { Restoring } from './write.ts';

const restoreBody = choiceBody.extend({
  from: repositoryBody,
  hosts: z.array(z.string()).default([]),
  users: z.boolean().default(false),
  force: z.boolean().default(false),
  answersAt: z.string().max(253).nullish(),
  dryRun: z.boolean().default(false),
});

type MeshWork = Work & z.infer<typeof restoreBody> & { member: Waiting };

/** Services that are awaited together. `head` is their line in the result. */
interface Group {
  head: StackItem;
  stored: StoredBackup;
  items: StackItem[];
  services: Wanted[];
}

const REHEARSAL = { result: 'skipped', detail: 'the old mesh still uses it' } as const;

export function beginMeshRestore(
  member: Restoring & Waiting,
  request: RouteRequest,
  routes: OwnRoutes,
): Planned<Answer<RestoredMesh>> {
  const options = readBody(restoreBody, request.body ?? {});
  refuseWorker(member);
  orFail(member.loop.read((state) => refuseUntilUpgraded(state, 'restoring a whole mesh')));
  return {
    title: `${options.dryRun ? 'plan to ' : ''}restore the mesh`,
    isCancellable: true,
    shortfall,
    async run(report, cancelled) {
      const work = { ...options, member, routes, report, cancelled };
      let outcome = 'nothing was changed';
      try {
        const found = await findMesh(work, options.from, options.atMs);
        const plan = await planMesh(work, found);
        if (!options.dryRun) outcome = 'to continue, repeat the command';
        return { data: await restore(work, found, plan) };
      } catch (error) {
        throw withOutcome(error, outcome);
      }
    },
  };
}

async function restore(work: MeshWork, found: FoundMesh, plan: MeshPlan): Promise<RestoredMesh> {
  const { member, dryRun, force, report } = work;
  const isForeign = found.mesh !== member.identity.mesh;
  const stored = plan.stacks.map(({ definition }) => definition.stored);
  const names = isForeign ? await lookAtNames(work, plan.whole, stored) : [];
  const answersAt = work.answersAt ?? names.find(({ answers }) => answers)?.name ?? null;
  const isRehearsal = answersAt !== null && !force;
  if (isForeign && !dryRun) await pauseBackups(work, found, [plan.whole, ...stored]);
  const items = await restoreSettings(work, plan, isRehearsal);
  const data = await restoreData(work, plan, isForeign);
  const empty = data.filter(({ result }) => result === 'missing');
  items.push(...plan.skipped, ...data);
  const groups = await restoreServices(work, plan);
  if (!dryRun) report({ step: 'waiting for the tasks' });
  const heads = await Promise.all(groups.map((group) => awaitGroup(work, group, empty)));
  const unread = found.unread.map(
    ({ kind, name, why }): StackItem => ({ type: kind, name, result: 'missing', detail: why }),
  );
  items.push(...groups.flatMap((group) => group.items), ...heads, ...unread);

  const served = groups.flatMap((group, at) =>
    heads[at]?.result === 'missing' ? [] : domainsIn(group.stored),
  );
  const ofServices = [plan.whole, ...stored].flatMap(domainsIn);
  if (!dryRun && !isRehearsal && names.some(({ records }) => records === 'old'))
    report({ step: 'taking the DNS names' });
  const taken = names.map(
    async (one): Promise<StackItem> =>
      isRehearsal
        ? { type: 'domain', name: one.name, ...REHEARSAL }
        : takeName(work, one, served.includes(one.name) || !ofServices.includes(one.name)),
  );
  items.push(...(await Promise.all(taken)));
  if (isForeign) items.push(await finishBackups(work, unread.length + empty.length === 0, isRehearsal));
  return { mesh: found.mesh, answersAt, items, notes: [...found.notes, ...notesOf(work, plan, groups)] };
}

/** A backup of a half-restored mesh would become the newest one. A repository that this mesh has been given stays its own. */
async function pauseBackups(
  { member, from }: MeshWork,
  { whole }: FoundMesh,
  all: StoredBackup[],
): Promise<void> {
  const settings = all.flatMap(({ services }) => services).flatMap(({ spec }) => backupSettingsOf(spec));
  await holdBackups(member, [...new Set([from, ...settings].map(({ to }) => to))]);
  const hasOwn = member.loop.read(backupPlans).some(({ kind }) => kind === 'mesh');
  if (whole && !hasOwn) await storeMeshBackup(member, whole.settings, from);
}

/** While data is missing, a new backup would hide the old one from the next try. */
async function finishBackups(
  { member, from, force, dryRun }: MeshWork,
  isComplete: boolean,
  isRehearsal: boolean,
): Promise<StackItem> {
  const item = { type: 'backups', name: from.to };
  if (isRehearsal) return { ...item, ...REHEARSAL };
  if (!isComplete && !force)
    return {
      ...item,
      result: 'missing',
      detail: 'paused until all saved data is back: --force resumes them anyway',
    };
  if (!dryRun) await resumeBackups(member);
  return { ...item, result: 'restored', detail: null };
}

const resultItem = (result: Result): StackItem =>
  result.error === null ? itemOf(result) : { ...itemOf(result), result: 'missing', detail: result.error };

async function change(
  { routes, dryRun, cancelled }: Work,
  stored: StoredBackup,
  changes: Change[],
): Promise<StackItem[]> {
  const { results } = await carryOut(routes, stored, changes, dryRun, () => cancelled.throwIfAborted());
  return results.map(resultItem);
}

/** A rehearsal gets no key to a zone. It gets no alert target either, since its heartbeats would hide an outage of the old mesh. */
async function restoreSettings(
  work: Work,
  { rest, settings }: MeshPlan,
  isRehearsal: boolean,
): Promise<StackItem[]> {
  const left = settings.filter(
    (one) => isRehearsal && [dnsZone.type, target.type].includes(itemOf(one).type),
  );
  const others = settings.filter((one) => !left.includes(one) && !isSetting(one));
  // No service of an encrypted mesh may start without encryption, so only this failure ends the restore.
  const encryption = await carryOutAll(work.routes, rest, settings.filter(isSetting), work.dryRun);
  return [
    ...encryption.map(itemOf),
    ...(await change(work, rest, others)),
    ...left.map((one) => ({ ...itemOf(one), ...REHEARSAL })),
  ];
}

async function restoreData(
  work: Work,
  { stacks, steps }: MeshPlan,
  isForeign: boolean,
): Promise<StackItem[]> {
  const images = new Map<string, StackItem>();
  for (const backup of stacks) {
    const manifest = {
      ...backup.manifest,
      images: backup.manifest.images.filter(({ image }) => !images.has(image)),
    };
    for (const item of await restoreImages(work, { ...backup, manifest })) images.set(item.name, item);
    await replaceWaitingRelease(work, backup.definition);
  }
  if (!work.dryRun) await restoreVolumes(work, steps);
  return [...images.values(), ...steps.map((step) => volumeItem(work.member, step, isForeign))];
}

async function restoreServices(work: Work, { stacks, rest, services: changes }: MeshPlan): Promise<Group[]> {
  const { member, routes, dryRun, cancelled } = work;
  const groups: Group[] = [];
  for (const { definition, manifest } of stacks) {
    cancelled.throwIfAborted();
    const { items, services } = await restoreDefinition(routes, definition, dryRun);
    const isNew = items.some(({ result }) => result === 'restored');
    const detail = isNew ? `from ${secondOf(dataAtOf(manifest))}` : 'it exists already';
    const head: StackItem = {
      type: 'stack',
      name: definition.stack,
      result: isNew ? 'restored' : 'kept',
      detail,
    };
    groups.push({ head, stored: definition.stored, items, services });
  }
  if (changes.length === 0) return groups;
  const items = await change(work, rest, changes);
  const services = rest.services.flatMap(({ name, spec }): Wanted[] => {
    const id = member.loop.read((state) => serviceNamed(state, name)?.id);
    return id ? [{ spec, result: { service: name, id, result: 'unchanged', changed: [] } }] : [];
  });
  const head: StackItem = { type: 'services', name: 'all others', result: 'restored', detail: null };
  return [...groups, { head, stored: rest, items, services }];
}

/** `empty`: the volumes that a deploy has created before the restore */
async function awaitGroup(
  { member, dryRun, cancelled }: MeshWork,
  { head, stored, items, services }: Group,
  empty: StackItem[],
): Promise<StackItem> {
  const lacking =
    items.find(({ result }) => result === 'missing') ??
    empty.find(({ name }) => stored.volumes?.some((one) => one.name === name));
  if (lacking)
    return { ...head, result: 'missing', detail: `the ${lacking.type} ${lacking.name} is missing` };
  try {
    if (!dryRun) await untilRunning(member, services, { watchesAll: false }, () => undefined, cancelled);
    return head;
  } catch (error) {
    cancelled.throwIfAborted();
    return { ...head, result: 'missing', detail: firstLineOf(error) };
  }
}

function notesOf({ member }: Work, { stacks, steps }: MeshPlan, groups: readonly Group[]): string[] {
  const notes = stacks.flatMap(({ definition, manifest }) =>
    newerDataNotes(
      member,
      definition,
      steps.filter(({ saved }) => manifest.volumes.includes(saved)),
    ),
  );
  if (steps.some(({ action }) => action === 'keep'))
    notes.push(
      'volumes that have data are kept, even those of a rehearsal: `shoal restore STACK --overwrite` replaces them with the newest backup',
    );
  return [
    ...notes,
    ...groups.flatMap(({ services }) => services).flatMap(({ result }) => result.notes ?? []),
  ];
}
