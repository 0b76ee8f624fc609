/**
 * Registers the calls: requests from one host to another, outside of gossip. A call has its file with its
 * feature, or in calls/.
 */

import { CALLER_NAME_PATTERN, type Caller } from '../../../protocol/base/contract/rights.ts';
import type { HostId } from '../../../protocol/base/identity.ts';
import { decode } from '../../../protocol/base/wire/codec.ts';
import { nullable, object, text } from '../../../protocol/base/wire/shape.ts';
import type { EndedContainer } from '../../../protocol/views/queries/ended.ts';
import { errorText } from '../../base/system/error-text.ts';
import type { Log } from '../../base/system/log.ts';
import { startProgressCall } from '../../between/calls/activity.ts';
import { serveAttach } from '../../between/calls/attach.ts';
import { type NetworkCheckupContext, serveNetworkCheckup } from '../../between/calls/checkup.ts';
import { serveDockerProxy } from '../../between/calls/docker.ts';
import { serveEndedContainers } from '../../between/calls/ended.ts';
import { serveMeshEvents } from '../../between/calls/events.ts';
import { serveExec } from '../../between/calls/exec.ts';
import { cpuLoadCall } from '../../between/calls/load.ts';
import { serveLogs } from '../../between/calls/logs.ts';
import { stoppingTasksCall } from '../../between/calls/old-tasks.ts';
import { refuseCall } from '../../between/calls/opening.ts';
import { restartTaskCall } from '../../between/calls/restart.ts';
import { containerUsageCall } from '../../between/calls/usage.ts';
import { serveOperation } from '../../between/operations/call.ts';
import {
  cancelOperationCall,
  listOperationsCall,
  type OperationsContext,
  serveOperationLines,
} from '../../between/operations/mesh.ts';
import { backupProgressCall } from '../../data/backups/progress.ts';
import type { BackupContext } from '../../data/backups/request.ts';
import type { CloneStepContext } from '../../data/clone/steps.ts';
import { serveMirrorCall } from '../../data/mirror/serve.ts';
import { serveVolumeMove } from '../../data/move/call-move.ts';
import { partialMovesCall } from '../../data/move/call-partial.ts';
import { moveVolume } from '../../data/move/move.ts';
import { serveMoveTarget } from '../../data/move/target.ts';
import type { MoveContext } from '../../data/move/way.ts';
import { composeCountsCall } from '../../data/replace-compose/call.ts';
import type { ComposeReplaceContext } from '../../data/replace-compose/journal.ts';
import { replaceCompose } from '../../data/replace-compose/replace.ts';
import { writeFromBackup } from '../../data/restore/write.ts';
import { listStandbysCall } from '../../data/standby/ask.ts';
import { removeStandbyCall, serveStandbySyncs } from '../../data/standby/calls.ts';
import { failOverCall } from '../../data/standby/fail-over.ts';
import { serveFolderIdentity } from '../../data/standby/folders.ts';
import type { StandbyContext } from '../../data/standby/open.ts';
import { serveVolumeData } from '../../data/tar/call-data.ts';
import type { VolumeArrivals } from '../../data/volumes/arrivals.ts';
import { existingPathsCall } from '../../data/volumes/call-files.ts';
import { acceptReplacedFolderCall, bindMountsCall } from '../../data/volumes/call-folders.ts';
import { lookUpVolumesCall, removeVolumeCall } from '../../data/volumes/call-volumes.ts';
import { volumeWritersCall } from '../../data/volumes/call-writers.ts';
import { lastVolumeWriteCall } from '../../data/volumes/last-write.ts';
import type { Engine } from '../../drivers/engine/engine.ts';
import type { CallStream } from '../../drivers/mesh/mesh.ts';
import { serveContainerCopy } from '../../features/copy/call.ts';
import { serveIngressCheck, serveProxyStatus } from '../../features/domains/calls.ts';
import type { DomainsRuntime } from '../../features/domains/open.ts';
import { requestTotalsCall } from '../../features/domains/requests.ts';
import { probePublicIpsCall } from '../../features/domains/zones/reach.ts';
import { servePortForward } from '../../features/forward/call.ts';
import { failedOutputCall } from '../../features/gather/failed-output.ts';
import { type ProxyLogContext, serveHostLogs } from '../../features/gather/host-logs.ts';
import { unmetRequirementsCall } from '../../features/gather/lacks.ts';
import { serveUsageHistory } from '../../features/history/call.ts';
import type { UsageHistory } from '../../features/history/open.ts';
import { serveImageDownload } from '../../features/images/call-image.ts';
import { serveImageListOrPrune } from '../../features/images/call-images.ts';
import { platformsCall } from '../../features/images/call-platforms.ts';
import type { ImageManager } from '../../features/images/open.ts';
import { prepareImage } from '../../features/images/prepare.ts';
import { dialBackCall } from '../../features/joining/call-back.ts';
import { storeAuditEventsCall } from '../../features/users/audit.ts';
import { admittedUsersCall, type SshAccountContext } from '../../features/users/hosts.ts';
import { servingAddressesCall } from '../../features/withdrawal.ts';
import type { EventRing } from '../../loop/events.ts';

/** The parts that the calls need of a member that has started. */
type Parts = BackupContext &
  CloneStepContext &
  StandbyContext &
  MoveContext &
  ComposeReplaceContext &
  ProxyLogContext &
  OperationsContext &
  SshAccountContext & { history: UsageHistory; events: EventRing };

export interface CallHandlerContext extends NetworkCheckupContext {
  engine: Engine & VolumeArrivals;
  images: Pick<ImageManager, 'list' | 'prune'>;
  events: EventRing;
  domains(): DomainsRuntime;
  /** undefined while the agent starts */
  member(): Parts | undefined;
  /** ended containers of a service that this host still has */
  endedOf(service: string, signal: AbortSignal): Promise<EndedContainer[]>;
  /** true if that host has the operator role */
  isOperator(host: HostId): boolean;
  log: Log;
}

type Serve = (
  context: CallHandlerContext,
  request: unknown,
  stream: CallStream,
  caller: Caller,
  from: HostId,
) => Promise<void>;

/** A worker has the right `read`, and an operator `admin`. `action` completes "a worker cannot …". */
type Call = { needs: 'read'; serve: Serve } | { needs: 'admin'; action: string; serve: Serve };

const forReaders = (serve: Serve): Call => ({ needs: 'read', serve });
const forAdmins = (action: string, serve: Serve): Call => ({ needs: 'admin', action, serve });

class StillStarting extends Error {}

function started({ member }: CallHandlerContext): Parts {
  const found = member();
  if (!found) throw new StillStarting('its agent is still starting: try again in a few seconds');
  return found;
}

const onceStarted =
  (serve: (member: Parts, request: unknown, stream: CallStream) => Promise<void>): Serve =>
  (context, request, stream) =>
    serve(started(context), request, stream);

const moveCall: Call = forAdmins('move the volumes of other hosts', (context, request, stream, caller, by) =>
  serveVolumeMove(
    async (wanted) => moveVolume(started(context), wanted, { by, caller: caller.name }),
    request,
    stream,
  ),
);

export const HOST_CALLS: Record<string, Call> = {
  activity: forReaders((context, request, stream, { right }) =>
    startProgressCall.serve({ ...started(context), hidesOutput: right !== 'admin' }, request, stream),
  ),
  oldTasks: forReaders(onceStarted(stoppingTasksCall.serve)),
  operations: forReaders((context, request, stream, { right }) =>
    listOperationsCall.serve({ ...started(context), hidesOutput: right !== 'admin' }, request, stream),
  ),
  callBack: forReaders((context, request, stream, _caller, from) =>
    dialBackCall.serve({ loop: started(context).loop, from }, request, stream),
  ),
  ended: forReaders(({ endedOf }, request, stream) => serveEndedContainers(endedOf, request, stream)),
  events: forReaders(({ events }, request, stream) => serveMeshEvents(events, request, stream)),
  history: forReaders((context, request, stream) =>
    serveUsageHistory(started(context).history, request, stream),
  ),
  // Workers fetch images too, since they run tasks.
  image: forReaders(({ engine }, request, stream) => serveImageDownload(engine, request, stream)),
  inService: forReaders(servingAddressesCall.serve),
  platforms: forReaders(onceStarted(platformsCall.serve)),
  proxy: forReaders(({ domains }, _request, stream) => serveProxyStatus(domains().status(), stream)),
  requests: forReaders(({ domains }, request, stream) =>
    requestTotalsCall.serve({ domains: domains() }, request, stream),
  ),
  standby: forReaders((context, request, stream, _caller, from) =>
    serveStandbySyncs(started(context), request, stream, from),
  ),
  standbyFolder: forReaders(onceStarted(serveFolderIdentity)),
  standbys: forReaders(onceStarted(listStandbysCall.serve)),
  usage: forReaders(containerUsageCall.serve),

  exec: forAdmins('run commands on other hosts', ({ engine }, request, stream) =>
    serveExec(engine, request, stream),
  ),
  attach: forAdmins('run commands on other hosts', ({ engine }, request, stream) =>
    serveAttach(engine, request, stream),
  ),
  forward: forAdmins('forward ports of other hosts', ({ engine }, request, stream) =>
    servePortForward(engine, request, stream),
  ),
  copy: forAdmins('copy files on other hosts', ({ engine }, request, stream) =>
    serveContainerCopy(engine, request, stream),
  ),
  docker: forAdmins('use Docker on other hosts', ({ engine }, _request, stream) =>
    serveDockerProxy(engine, stream),
  ),
  checkup: forAdmins('check other hosts', (context, _request, stream) =>
    serveNetworkCheckup(context, stream),
  ),
  entry: forAdmins('check other hosts', ({ domains }, _request, stream) =>
    serveIngressCheck(domains().check, stream),
  ),
  reach: forAdmins('check other hosts', onceStarted(probePublicIpsCall.serve)),
  logs: forAdmins('read the logs of other hosts', ({ engine }, request, stream) =>
    serveLogs(engine, request, stream),
  ),
  failedOutput: forAdmins('ask other hosts why a task has failed', onceStarted(failedOutputCall.serve)),
  hostLogs: forAdmins('read the logs of other agents and proxies', onceStarted(serveHostLogs)),
  users: forAdmins('ask other hosts for their users', onceStarted(admittedUsersCall.serve)),
  load: forAdmins('ask other hosts for their load', onceStarted(cpuLoadCall.serve)),
  followOperation: forAdmins('follow the operations of other hosts', onceStarted(serveOperationLines)),
  cancelOperation: forAdmins('cancel the operations of other hosts', onceStarted(cancelOperationCall.serve)),
  keepEvents: forAdmins('report what users have done', onceStarted(storeAuditEventsCall.serve)),
  restart: forAdmins('restart tasks on other hosts', onceStarted(restartTaskCall.serve)),
  // Volume names may reveal what an operator runs.
  volumes: forAdmins('ask other hosts for their volumes', lookUpVolumesCall.serve),
  lastWrite: forAdmins('ask other hosts for their volumes', lastVolumeWriteCall.serve),
  folders: forAdmins('ask other hosts for their folders', bindMountsCall.serve),
  presentFiles: forAdmins('ask other hosts for their folders', existingPathsCall.serve),
  lacks: forAdmins('ask other hosts for their files and devices', unmetRequirementsCall.serve),
  acceptFolder: forAdmins('accept a folder on another host', acceptReplacedFolderCall.serve),
  writers: forAdmins('ask other hosts for their containers', volumeWritersCall.serve),
  removeVolume: forAdmins('remove the volumes of other hosts', onceStarted(removeVolumeCall.serve)),
  volumeData: forAdmins('read or write the volumes of other hosts', onceStarted(serveVolumeData)),
  takeOver: forAdmins('fail volumes over', onceStarted(failOverCall.serve)),
  removeStandby: forAdmins('remove the standbys of other hosts', onceStarted(removeStandbyCall.serve)),
  mirror: forAdmins('copy volumes to other hosts', onceStarted(serveMirrorCall)),
  moveLive: moveCall,
  takeVolumes: forAdmins('move volumes to other hosts', onceStarted(serveMoveTarget)),
  partialMoves: forAdmins('ask other hosts for their volumes', onceStarted(partialMovesCall.serve)),
  backupProgress: forAdmins('ask other hosts for their backups', onceStarted(backupProgressCall.serve)),
  readBackup: forAdmins('restore backups on other hosts', (context, _request, stream) =>
    serveOperation((body) => writeFromBackup(started(context), body, stream.closed), stream),
  ),
  images: forAdmins('list or remove the images of other hosts', ({ images }, request, stream) =>
    serveImageListOrPrune(images, request, stream),
  ),
  composeProject: forAdmins('ask other hosts for their containers', onceStarted(composeCountsCall.serve)),
  replaceCompose: forAdmins('replace Compose projects', (context, _request, stream, caller) =>
    serveOperation((body) => replaceCompose(started(context), body, caller), stream),
  ),
  backUp: forAdmins('back up the volumes of other hosts', async (context, _request, stream) => {
    const { runBackupStep: takeStep } = await import('../../data/backups/steps.ts');
    return serveOperation((body) => () => takeStep(started(context), body, stream.closed), stream);
  }),
  cloneStep: forAdmins('clone the stacks of other hosts', async (context, _request, stream) => {
    const { runCloneStep: takeStep } = await import('../../data/clone/steps.ts');
    return serveOperation(
      (body) => (report) => takeStep(started(context), body, report, stream.closed),
      stream,
    );
  }),
  prepareImage: forAdmins('have other hosts pull images', (context, _request, stream) =>
    serveOperation((body) => prepareImage(started(context), body), stream),
  ),
};

/** `caller`: the name of the client on whose behalf the other agent asks */
const named = object({ call: text(40), caller: nullable(text()) });

/** A peer must send its request within this time after it opened a stream. */
const FIRST_MS = 10_000;

/** Refuses an unknown call, and a host without the call's right (rule A5). */
function admit(
  context: CallHandlerContext,
  from: HostId,
  request: unknown,
  stream: CallStream,
): Promise<void> {
  const { call: name, caller } = named(request, 'request');
  const call = Object.hasOwn(HOST_CALLS, name) ? HOST_CALLS[name] : undefined;
  if (!call)
    return refuseCall(stream, 'BAD_REQUEST', `this agent does not support the call ${name}: upgrade it`);
  const right = context.isOperator(from) ? 'admin' : 'read';
  if (call.needs === 'admin' && right !== 'admin')
    return refuseCall(stream, 'NOT_ALLOWED', `a host that joined as a worker cannot ${call.action}`);
  const asker: Caller = { name: CALLER_NAME_PATTERN.test(caller ?? '') ? caller : null, right };
  return call.serve(context, request, stream, asker, from);
}

/** Answers one request stream of a peer. Never throws. */
export async function serveCall(
  context: CallHandlerContext,
  from: HostId,
  stream: CallStream,
): Promise<void> {
  const late = setTimeout(() => stream.abort('no request arrived'), FIRST_MS);
  try {
    const first = await stream.read();
    clearTimeout(late);
    if (!first) return;
    await admit(context, from, decode(first), stream);
  } catch (error) {
    const why = errorText(error);
    context.log('debug', 'a call from another host failed', { from, reason: why });
    // The caller would take a reset for an agent that is too old to know the call.
    if (error instanceof StillStarting)
      await refuseCall(stream, 'UNREACHABLE', why).catch(() => stream.abort(why));
    else stream.abort(why);
  } finally {
    clearTimeout(late);
  }
}
