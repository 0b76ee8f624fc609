/** Deploys the services of a stack: creates new ones, changes those that differ, and removes others if `prune` is set. */

import type { DeployResult } from '../contract/api.ts';
import type { Failure } from '../contract/errors.ts';
import type { ServiceSpec } from '../contract/spec.ts';
import { volumeNotes } from '../data/volumes/notes.ts';
import { replicaNotes } from '../data/volumes/replicas.ts';
import { silenceNotes, type VolumeFindings } from '../data/volumes/search.ts';
import { noteShares } from '../data/volumes/strangers.ts';
import { bypassOf } from '../domains/access/guards.ts';
import type { Command } from '../input.ts';
import { encryptedOf } from '../network/needs-encryption.ts';
import { isOneOff } from '../placement/one-off.ts';
import { isStopped } from '../placement/rollout-rows.ts';
import { viewsOf } from '../placement/watch.ts';
import { updateInfo } from '../queries/update.ts';
import { volumesLeftBy } from '../queries/volumes.ts';
import { ADDRESSES_GROUP, saysVip, storedBlock } from '../services/addresses.ts';
import { changesOf } from '../services/changes.ts';
import { checkImage, checkSpec, checkStored } from '../services/check.ts';
import { isFailure } from '../services/find.ts';
import { NEXT_GROUP } from '../services/next-release.ts';
import { withMeshSocket } from '../services/options/mesh-socket.ts';
import { isJob, otherKeysOf, type Service } from '../services/read.ts';
import { scheduleFault } from '../services/schedule.ts';
import {
  createService,
  removeService,
  resumeUpdate,
  specSizeFault,
  writeGroup,
  writePin,
} from '../services/write.ts';
import { lockText } from '../shared/access.ts';
import { failure } from '../shared/errors.ts';
import { STACK_LABEL } from '../shared/spec.ts';
import { makesVersion } from '../shared/standing.ts';
import type { State } from '../state.ts';
import { sameValue } from '../wire/same.ts';
import { addressNotes, giveAddresses, takenBlocks } from './addresses.ts';
import { endAutoUpdates, refuseAutoUpdates, refusedNotes, restoreRefused } from './auto-updates.ts';
import { backupNotes, refuseBackups } from './backups.ts';
import { refuseChecks } from './checks.ts';
import { defaultPortNotes, withDefaultPort } from './default-port.ts';
import { refuseUnencrypted } from './encryption.ts';
import { refuseNames, routeNotes, withExposed } from './expose.ts';
import { chooseVersions } from './files.ts';
import { folderNotes, refuseFolders, withFolders } from './folders.ts';
import { lockNotes, refuseLocks, withLock, withLockOf } from './locks.ts';
import { withoutDeclared } from './networks.ts';
import { type Prepared, prepareFiles } from './new-files.ts';
import { type Settled, serviceNamed, settleTag } from './pin.ts';
import { placementNotes } from './placement-notes.ts';
import { refuseProcessors, storePlatforms } from './platforms.ts';
import { refusePorts, settlePorts } from './ports.ts';
import { awaitedBy, DROPPED, dropRelease, type Renewal, releaseSizeFault, writeRelease } from './release.ts';
import { pruneNotes, renewalOf, withRerun } from './renewal.ts';
import { withHeldForms, withHeldPlatforms, withHeldPorts } from './same-file.ts';
import { setByHandNotes } from './set-by-hand.ts';
import { socketFault, socketNotes } from './socket-rights.ts';
import { refuseOrder } from './start-order.ts';
import { leftOver, noteSuccession, writerNotes } from './writers.ts';

type Deploy = Extract<Command, { command: 'deploy' }>;

/** Deploys all services or none: checks every specification before it writes the first row. */
export function deploy(state: State, command: Deploy): DeployResult[] | Failure {
  const { stack, prune = false, exact = false, files = [] } = command;
  if (prune && stack === null) return failure('BAD_REQUEST', 'only a stack can be pruned: name it');
  const prepared = prepareFiles(state, files, stack);
  if ('code' in prepared) return prepared;
  const checked = checkAll(state, command, prepared.ids);
  if (isFailure(checked)) return checked;
  const specs = checked.map(({ spec }) => spec);
  const fault = exact
    ? null
    : (refuseOrder(state, specs) ??
      refusePorts(state, specs, stack, prune) ??
      refuseChecks(specs) ??
      refuseAutoUpdates(state, checked, command) ??
      refuseFolders(state, command, checked) ??
      refuseBackups(state, checked, prepared) ??
      refuseProcessors(state, checked, command.platforms) ??
      refuseNames(state, specs, prune ? stack : null) ??
      refuseLocks(state, specs));
  const refusal = fault ?? refuseUnencrypted(state, [...new Set(specs.flatMap(encryptedOf))]);
  if (refusal) return refusal;
  const byHand = exact ? [] : setByHandNotes(state, files, prepared.ids, specs);
  const ofBackups = exact ? [] : backupNotes(state, checked);
  const ofFolders = checked.map((wanted) => (exact ? [] : folderNotes(state, command, wanted)));
  prepared.write();
  endAutoUpdates(state, checked, command);
  const ended = prune ? removeOthers(state, stack, checked) : [];
  const taken = takenBlocks(state);
  // Docker's clients give one service at a time, and a backup has no order.
  const renewal = exact || command.edit ? null : renewalOf(state, checked, command.volumes?.found);
  const results = checked.map((wanted) =>
    withAddresses(state, deployOne(state, wanted, command.volumes, renewal), wanted, command, taken),
  );
  const left = stack === null || prune ? [] : leftOver(state, stack, specs);
  const removed = ended.map(({ id }) => id);
  const file = results.map(({ id }, at) => ({ id, spec: specs[at]!, isNew: !checked[at]!.held }));
  if (stack !== null) noteShares(state, file);
  for (const [at, result] of results.entries()) {
    const { spec, held } = checked[at]!;
    restoreRefused(state, result.id, spec, command);
    // Docker's clients and `shoal restore` name no stack, since they send no whole file.
    if (stack !== null) noteSuccession(state, result.id, spec, held?.spec, left);
    result.notes = [
      ...(result.notes ?? []),
      ...(byHand[at] ?? []),
      ...(ofFolders[at] ?? []),
      ...(exact ? [] : replicaNotes(state, held?.spec, spec, specs)),
      ...storePlatforms(state, result.id, checked[at]!, command.platforms),
      ...writerNotes(state, result.id, command.volumes, removed),
    ];
  }
  const [first] = results;
  const notes = [...ofBackups, ...addressNotes(state, checked)];
  if (first && notes.length > 0) first.notes = [...(first.notes ?? []), ...notes];
  if (renewal) ended[0]?.notes?.push(...pruneNotes(state, results, renewal));
  return [...results, ...ended];
}

function checkAll(state: State, command: Deploy, ids: Prepared['ids']): Checked[] | Failure {
  const { stack, services, exact = false } = command;
  const checked: Checked[] = [];
  for (const candidate of services) {
    // Check a backup's specifications less strictly: they may contain keys that an older version accepted.
    const result = exact ? checkStored(candidate) : checkSpec(candidate);
    if ('why' in result) return failure('BAD_SPEC', result.why);
    if (checked.some(({ spec }) => spec.Name === result.spec.Name)) {
      return failure('BAD_SPEC', `service ${result.spec.Name} is given twice`);
    }
    const given = chooseVersions(state, settlePorts(state, inStack(result.spec, stack)), ids, exact);
    if (isFailure(given)) return given;
    const wanted = asStored(state, given, command);
    const misfit =
      otherStack(wanted, command) ??
      checkImage(given) ??
      scheduleFault(state.calendar, given) ??
      (exact ? bypassOf(wanted.spec) : socketFault(given)) ??
      specSizeFault(state, wanted.spec) ??
      releaseSizeFault(state, wanted);
    if (misfit) return failure('BAD_SPEC', misfit);
    checked.push(wanted);
  }
  return checked;
}

/** Gives addresses to a new service, and to one of an older version that now asks for them (rule L4). */
function withAddresses(
  state: State,
  result: DeployResult,
  { spec, held }: Checked,
  { exact, edit }: Deploy,
  taken: Set<number | null>,
): DeployResult {
  if (storedBlock(state.table, result.id) !== null) return result;
  // A backup, and a Docker client that scales a service, repeat the stored mode.
  const isAsked = saysVip(spec) && !exact && !(edit && held && saysVip(held.spec));
  if (held && !isAsked) return result;
  giveAddresses(state, result.id, spec.Name, taken);
  if (!held) return result;
  const changes = [...new Set([...(result.changes ?? []), 'endpoint mode'])];
  return { ...result, result: 'updated', changed: [...result.changed, ADDRESSES_GROUP], changes };
}

/** The service `x_db` of the stack `shop` and `db` of `shop_x` have one name, and the later deploy would replace the other's containers. */
function otherStack({ spec, held }: Checked, { edit }: Deploy): string | null {
  const stack = spec.Labels?.[STACK_LABEL];
  if (edit || !held?.stack || stack === undefined || held.stack === stack) return null;
  return `service ${spec.Name} belongs to the stack ${held.stack}: give the service or the stack ${stack} another name`;
}

const inStack = (spec: ServiceSpec, stack: string | null): ServiceSpec =>
  stack === null ? spec : { ...spec, Labels: { ...spec.Labels, [STACK_LABEL]: stack } };

interface Checked extends Settled {
  /** present service of that name; undefined if it is to be created */
  held: Service | undefined;
  /** lines about ports that stay as they are */
  ofPorts: string[];
}

/** Completes a specification to what will be stored, since its rows must have room for that. */
function asStored(state: State, given: ServiceSpec, command: Deploy): Checked {
  const { exact, edit, tags = {} } = command;
  const held = serviceNamed(state, given.Name);
  const isRollback = typeof edit === 'object' && edit.isRollback;
  const said = withLock(held?.spec, held ? withUnsaid(held, given) : given, isRollback);
  const whole = exact
    ? withLockOf(lockText(given) === undefined ? held?.spec : undefined, given)
    : withDefaultPort(held?.spec, withoutDeclared(state, said));
  const former = exact || isRollback ? undefined : held?.spec;
  const ports = former && withHeldPorts(former, whole, edit !== undefined);
  const wanted = ports ? withHeldForms(former, ports.spec) : whole;
  // Docker's clients send the whole specification to scale a service, which must replace no container.
  const isKept = exact || isRollback || (edit && sameValue(wanted.TaskTemplate, held?.spec.TaskTemplate));
  const settled = settleTag(state, held, isKept ? wanted : withMeshSocket(wanted), tags);
  const spec = withFolders(state, command, {
    held,
    spec: former ? withHeldPlatforms(former, settled.spec) : settled.spec,
  });
  const ofPorts = ports?.notes ?? [];
  return { held, ...settled, ofPorts, spec: exact || edit ? spec : withRerun(state, held, spec) };
}

function deployOne(
  state: State,
  { held, spec, pin, note, ofPorts }: Checked,
  volumes: VolumeFindings | undefined,
  renewal: Renewal | null,
): DeployResult {
  const awaits = renewal ? awaitedBy(state, held, spec, renewal) : [];
  const notes = [
    ...(note === null ? [] : [note]),
    ...ofPorts,
    ...socketNotes(held?.spec, spec),
    ...refusedNotes(state, held, spec),
    ...silenceNotes(state, spec, volumes),
    ...placementNotes(state, spec),
    ...(held ? routeNotes(held.spec, spec) : []),
    ...defaultPortNotes(spec),
    ...lockNotes(spec),
  ];
  const about = { service: spec.Name, notes };
  const ofVolumes = volumeNotes(state, held?.spec, spec);
  if (!held) {
    const id = createService(state, spec);
    if (awaits.length > 0) writeGroup(state, id, NEXT_GROUP, { awaits });
    return { ...about, id, result: 'created', changed: [], changes: [], notes: [...notes, ...ofVolumes] };
  }
  const changes = changesOf(held.spec, spec);
  const changed = writeRelease(state, held, spec, awaits, renewal?.found);
  if (pin !== null) writePin(state, held.id, pin);
  if (renewal && !makesVersion(changed) && dropRelease(state, held)) {
    changed.push(NEXT_GROUP);
    changes.push(DROPPED);
  }
  if (changed.length === 0 && isPaused(state, held)) {
    const group = resumeUpdate(state, held);
    return { ...about, id: held.id, result: 'updated', changed: [group], changes: ['the update goes on'] };
  }
  if (changed.length === 0) return { ...about, id: held.id, result: 'unchanged', changed, changes: [] };
  return {
    ...about,
    id: held.id,
    result: 'updated',
    changed,
    changes,
    notes: [...notes, ...ofVolumes],
  };
}

/** Returns true if new tasks have failed, so that the update waits for an operator. */
const isPaused = (state: State, service: Service): boolean =>
  updateInfo(state, service, viewsOf(state, service)).update === 'paused' &&
  !isStopped(state, service) &&
  !service.next?.spec;

/** Keeps settings that compose files cannot express. Otherwise each deploy would reset them. */
function withUnsaid({ spec: held }: Service, given: ServiceSpec): ServiceSpec {
  const { TaskTemplate } = held;
  // The tasks of a job are over, so they are none of a service with the same containers, nor the other way round.
  const ForceUpdate =
    isJob(held) === isJob(given) ? TaskTemplate.ForceUpdate : (TaskTemplate.ForceUpdate ?? 0) + 1;
  return {
    ...otherKeysOf(held),
    ...withExposed(held, given),
    TaskTemplate: { ...(ForceUpdate !== undefined && { ForceUpdate }), ...given.TaskTemplate },
  };
}

/** Removes the stack's other services. Services of `shoal run` stay, since no file names them. */
function removeOthers(state: State, stack: string | null, kept: Checked[]): DeployResult[] {
  const names = new Set(kept.map(({ spec }) => spec.Name));
  const others = [...state.services.values()].filter(
    (service) => service.stack === stack && !names.has(service.ownName) && !isOneOff(service),
  );
  const volumes = volumesLeftBy(state, others);
  const notes = volumes.length > 0 ? [`the data of removed services stays in ${volumes.join(', ')}`] : [];
  for (const { id } of others) removeService(state, id);
  return others.map(({ name, id }, at) => ({
    service: name,
    id,
    result: 'removed',
    changed: [],
    changes: [],
    notes: at === 0 ? notes : [],
  }));
}
