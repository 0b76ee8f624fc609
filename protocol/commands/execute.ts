/** Executes a command by writing rows. The answer waits for the disk, and briefly for neighbours (rule R9). */

import { chooseHomes } from '../change/homes.ts';
import type { Failure } from '../contract/errors.ts';
import type { DeployResult } from '../contract/results.ts';
import { noteHeld } from '../data/standby/keeper.ts';
import { noteSent } from '../data/standby/sender.ts';
import { takeOver } from '../data/standby/take-over.ts';
import { noteArrived } from '../data/volumes/arrived.ts';
import { noteAside } from '../data/volumes/aside.ts';
import { giveUpCopy, noteGone } from '../data/volumes/home.ts';
import { writeHostnames } from '../data/volumes/hostnames.ts';
import { happened } from '../events.ts';
import type { Command, RequestId } from '../input.ts';
import { invariant } from '../invariants.ts';
import { clockOffsets } from '../membership/clocks.ts';
import { publishHost } from '../membership/self.ts';
import { hostName } from '../membership/view.ts';
import { isFailure } from '../services/find.ts';
import { beginCommand } from '../services/write.ts';
import { failure } from '../shared/errors.ts';
import { limited } from '../shared/rights.ts';
import { emit, type State } from '../state.ts';
import { hlcTick, hlcWall } from '../time.ts';
import { refuseAsked, withGrantedRule, withKeptDigests } from '../users/asked.ts';
import { refuseChanges } from '../users/changes.ts';
import { awaitStored } from './ack.ts';
import { acceptTakeover, revertTo } from './aside.ts';
import { copyOf } from './copy-state.ts';
import { deploy } from './deploy.ts';
import { editCluster } from './edit-cluster.ts';
import { editFile } from './edit-file.ts';
import { editService } from './edit-service.ts';
import { addDataNotes, formerNameNotes } from './empty-start.ts';
import { volumeRecorder } from './expiry.ts';
import { expose, unexpose } from './expose.ts';
import { removeFile, setFile } from './files.ts';
import { setGuest } from './guests.ts';
import { recordHandovers } from './handovers.ts';
import { editHost, labelHost, setAvailability } from './host-settings.ts';
import { executeOnInvites } from './invites.ts';
import { leave } from './leave.ts';
import { moveVolumes } from './move.ts';
import { dismissRisks, muteTroubles } from './mutes.ts';
import { createNetwork, removeNetwork } from './networks.ts';
import { putObject, removeObject } from './objects.ts';
import { removeServices, removeStack } from './remove.ts';
import { removeHosts } from './remove-host.ts';
import { completeResults } from './renewal.ts';
import { restartTask } from './restart.ts';
import { loseVolume, restoreSuccessions } from './restore.ts';
import { runJob } from './run-job.ts';
import { deployRecorder, storeStackFile } from './stack-records.ts';
import { rollbackStack } from './stack-rollback.ts';
import { addStandbyNotes } from './standbys.ts';
import { startServices, stopServices } from './stop.ts';
import { refuseBesideTooOld } from './too-old.ts';
import { rollbackService, scaleService, updateService } from './update.ts';
import { addUser, removeUser } from './users.ts';
import { forgetVolume, useVolume } from './volumes.ts';

type Decision = Exclude<Command, { command: 'standbyHeld' | 'standbySent' }>;

export function onCommand(state: State, request: RequestId, command: Command): void {
  // Reports of passes write no row, so they need not wait for the disk.
  if (command.command === 'standbyHeld' || command.command === 'standbySent') {
    if (command.command === 'standbyHeld') noteHeld(state, command.copies);
    else noteSent(state, command);
    return emit(state, {
      kind: 'reply',
      request,
      result: { ok: true, data: null, kept: { others: 0, of: 0, unchanged: true } },
    });
  }
  const before = state.meta.seq;
  state.out.caller = command.caller ?? undefined;
  state.out.user = command.user?.name;
  const result = carryOut(state, command);
  if (isFailure(result)) {
    invariant(state.meta.seq === before, 'a refused command writes nothing');
    emit(state, { kind: 'reply', request, result: { ok: false, failure: result } });
  } else awaitStored(state, request, result, before);
}

/** Writes the rows of a command and returns its answer, or refuses it and writes none. */
export function carryOut(state: State, given: Decision): unknown | Failure {
  const user = limited(given.user);
  if (!user || given.command === 'recordRequest') return write(state, given);
  const command =
    given.command === 'deploy' ? withKeptDigests(state, user, withGrantedRule(state, user, given)) : given;
  const trial = copyOf(state);
  const tried = refuseAsked(state, user, command) ?? write(trial, command);
  if (isFailure(tried)) return tried;
  return (
    refuseChanges(state, trial, user, 'volumes' in command ? command.volumes : undefined) ??
    write(state, command)
  );
}

function write(state: State, command: Decision): unknown | Failure {
  const findings = 'volumes' in command ? command.volumes : undefined;
  const refusal = refuseNow(state, command) ?? refuseBesideTooOld(state, command);
  if (refusal) return refusal;
  const former = formerNameNotes(state, command);
  const recorders = [deployRecorder(state, command), volumeRecorder(state, command)];
  const result = execute(state, command);
  if (isFailure(result)) return result;
  if (command.command === 'deploy') restoreSuccessions(state, command.succeeds);
  if (command.command === 'deploy') recordHandovers(state, result as DeployResult[], command.handovers);
  completeResults(state, command, result);
  chooseHomes(state, findings?.found);
  addDataNotes(state, command, result, former);
  addStandbyNotes(state, command, result);
  for (const record of recorders) record(result);
  return result;
}

/**
 * Refuses a command if this host is no operator or its clock is wrong. `read-only.ts` refuses commands while
 * the store cannot be written.
 */
function refuseNow(state: State, { command }: Command): Failure | null {
  if (changesOwnRowsOnly(command)) return null;
  if (state.identity.role !== 'operator') {
    return failure(
      'NOT_ALLOWED',
      'this host joined as a worker: give the command on a host that joined as operator',
    );
  }
  return clockRefusal(state);
}

/** True for commands that only change the host's own rows. They need neither an operator nor a correct clock. */
const changesOwnRowsOnly = (command: Command['command']): boolean =>
  [
    'leave',
    'goodbye',
    'restartTask',
    'volumeGone',
    'volumeArrived',
    'volumeAside',
    'nameTasks',
    'setGuest',
    'recordRequest',
  ].includes(command);

/** Refuses a command if neighbours would refuse its stamp, because the clock is off or was ahead lately (rule R13). */
function clockRefusal(state: State): Failure | null {
  const { maxClockSkewMs } = state.config.tunables;
  const offsets = clockOffsets(state);
  const aheadMs = hlcWall(hlcTick(state.meta.hlc, state.wall)) - state.wall;
  const off = offsets.filter((offset) => Math.max(Math.abs(offset), aheadMs - offset) > maxClockSkewMs);
  const [first] = off;
  if (first === undefined || off.length * 2 <= offsets.length) return null;
  const name = hostName(state, state.self);
  const seconds = (ms: number): number => Math.round(ms / 1000);
  if (Math.abs(first) > maxClockSkewMs) {
    return failure(
      'CLOCK_OFF',
      `the clock of ${name} differs from its neighbours' by ${seconds(-first)} s: set it right first`,
    );
  }
  const ahead = `the clock of ${name} was ahead, its stamps still are by ${seconds(aheadMs - first)} s`;
  return failure(
    'CLOCK_OFF',
    `${ahead}: other hosts would not take them, so give the command on another host`,
  );
}

function execute(state: State, command: Decision): unknown | Failure {
  if (!changesOwnRowsOnly(command.command)) beginCommand(state);
  switch (command.command) {
    case 'setFile':
      return setFile(state, command);
    case 'removeFile':
      return removeFile(state, command);
    case 'editFile':
      return editFile(state, command);
    case 'createNetwork':
      return createNetwork(state, command.network);
    case 'removeNetwork':
      return removeNetwork(state, command.name);
    case 'putObject':
      return putObject(state, command);
    case 'removeObject':
      return removeObject(state, command);
    case 'mute':
      return muteTroubles(state, command);
    case 'dismiss':
      return dismissRisks(state, command);
    case 'setGuest':
      return setGuest(state, command);
    case 'editHost':
      return editHost(state, command);
    case 'editCluster':
      return editCluster(state, command);
    case 'recordInvite':
    case 'removeInvites':
      return executeOnInvites(state, command);
    case 'addUser':
      return addUser(state, command.added);
    case 'removeUser':
      return removeUser(state, command.name);
    case 'recordRequest':
      return happened(state, { ...command.event, by: state.self }) ?? null;
    case 'expose':
      return expose(state, command);
    case 'unexpose':
      return unexpose(state, command.routes);
    case 'setAvailability':
      return setAvailability(state, command);
    case 'setHostLabels':
      return labelHost(state, command.host, command.set, command.remove);
    case 'removeHost':
      return removeHosts(state, command);
    case 'goodbye':
      return sayGoodbye(state);
    case 'leave':
      return leave(state, command);
    default:
      return executeOnServices(state, command);
  }
}

type Of<Name extends Command['command']> = Command & { command: Name };
type OnVolume = Extract<Command, { volume: string } | { command: 'moveVolumes' }>;
type OnServices = Of<
  | 'deploy'
  | 'scale'
  | 'update'
  | 'rollback'
  | 'rollbackStack'
  | 'storeStackFile'
  | 'stop'
  | 'start'
  | 'restartTask'
  | 'runJob'
  | 'removeServices'
  | 'removeStack'
>;

function executeOnServices(state: State, command: OnServices | OnVolume): unknown | Failure {
  switch (command.command) {
    case 'deploy':
      return command.edit ? editService(state, command, command.edit) : deploy(state, command);
    case 'scale':
      return scaleService(state, command);
    case 'update':
      return updateService(state, command);
    case 'rollback':
      return rollbackService(state, command);
    case 'rollbackStack':
      return rollbackStack(state, command);
    case 'storeStackFile':
      return storeStackFile(state, command);
    case 'stop':
      return stopServices(state, command.names);
    case 'start':
      return startServices(state, command.names);
    case 'restartTask':
      return restartTask(state, command.slot);
    case 'runJob':
      return runJob(state, command.service);
    case 'removeServices':
      return removeServices(state, command.services);
    case 'removeStack':
      return removeStack(state, command.stack);
    default:
      return executeOnVolume(state, command);
  }
}

function executeOnVolume(state: State, command: OnVolume): unknown | Failure {
  switch (command.command) {
    case 'useVolume':
      return useVolume(state, command);
    case 'takeOver':
      return takeOver(state, command);
    case 'acceptTakeover':
      return acceptTakeover(state, command.volume);
    case 'revertVolume':
      return revertTo(state, command.volume);
    case 'volumeAside':
      return noteAside(state, command.volume, { of: command.of, kind: 'restore', at: state.wall });
    case 'nameTasks':
      return writeHostnames(state, command.volume, command.hostnames);
    case 'moveVolumes':
      return moveVolumes(state, command.moved, command.host, command.by);
    case 'forgetVolume':
      return forgetVolume(state, command);
    case 'loseVolume':
      return loseVolume(state, command);
    case 'endVolume':
      return giveUpCopy(state, command.volume, command.host);
    case 'volumeArrived':
      return noteArrived(state, command.volume);
    case 'volumeGone':
      return noteGone(state, command.volume);
  }
}

function sayGoodbye(state: State): null {
  state.membership.isAway = true;
  publishHost(state);
  return null;
}
