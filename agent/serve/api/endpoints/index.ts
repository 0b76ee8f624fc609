/**
 * Collects all endpoint groups. The compiler names each route of protocol/base/contract/routes.ts that has no
 * handler here.
 */

import type { ApiRouteWith } from '../../../../protocol/base/contract/routes.ts';
import { unfinishedUpgradeFailure } from '../../../../protocol/control/commands/during-upgrade.ts';
import { presentRuleNotes } from '../../../../protocol/network/domains/access/restored.ts';
import type { PlannedOperation } from '../../../between/operations/registry.ts';
import type { CloneStepContext } from '../../../data/clone/steps.ts';
import { beginStateRestore } from '../../../data/mesh-backup/restore.ts';
import { beginReplaceCompose } from '../../../data/replace-compose/begin.ts';
import type { ComposeReplaceContext } from '../../../data/replace-compose/journal.ts';
import { beginRepositoryListing } from '../../../data/restore/list.ts';
import { beginMeshRestore } from '../../../data/restore/mesh.ts';
import { beginRecovery } from '../../../data/restore/recover.ts';
import { beginStackRestore } from '../../../data/restore/stack.ts';
import { beginVolumeRestore } from '../../../data/restore/volume.ts';
import type { ExecSession } from '../../../drivers/engine/engine.ts';
import { orFail } from '../../../features/inputs/or-fail.ts';
import { beginOneOffRun, resumeOneOffRun } from '../../../features/run/run.ts';
import type { ApiAnswer } from '../../../loop/core.ts';
import {
  type ApiHandlers,
  type ApiRequest,
  type FreshnessContext,
  localApiFor,
  memberOf,
  readState,
} from '../../requests/handler.ts';
import { shipmentIn } from '../../requests/query.ts';
import { accessRuleEndpoints } from './access.ts';
import { beginAttach } from './attach.ts';
import { stateBackupEndpoints } from './backup.ts';
import { backupEndpoints, beginBackupRun, beginPreReleaseBackup, handleMeshBackupSetup } from './backups.ts';
import { beginClone, beginDrill, drillEndpoints } from './clones.ts';
import { beginContainerCopy } from './copy.ts';
import { domainEndpoints } from './domains.ts';
import { composeDownEndpoints } from './down.ts';
import { beginHostDrain } from './drain.ts';
import { encryptionEndpoints } from './encryption.ts';
import { ingressCheckEndpoints } from './entry.ts';
import { streamMeshEvents } from './events.ts';
import { beginExec } from './exec.ts';
import { configAndSecretEndpoints } from './files.ts';
import { beginPortForward } from './forward.ts';
import { usageHistoryEndpoints } from './history.ts';
import { streamHostLogs } from './host-logs.ts';
import { hostEndpoints } from './hosts.ts';
import { beginImageUpload, imageEndpoints } from './images.ts';
import { inviteEndpoints } from './invites.ts';
import { jobEndpoints } from './jobs.ts';
import { bindSourceEndpoints } from './local-files.ts';
import { readFailedOutput, streamLogs } from './logs.ts';
import { membershipEndpoints } from './membership.ts';
import {
  beginMoveOperation,
  beginMoveSession,
  interruptedMoveMessage,
  type MoveParts,
} from './move-volume.ts';
import { dnsEndpoints } from './names.ts';
import { networkCheckEndpoints } from './network.ts';
import { alertEndpoints } from './notify.ts';
import { operationEndpoints, streamOperation } from './operations.ts';
import { recoveryEndpoints } from './recovery.ts';
import { serviceEndpoints } from './services.ts';
import { stackEndpoints } from './stacks.ts';
import { streamState } from './state.ts';
import { statusEndpoints } from './status.ts';
import { taskEndpoints } from './tasks.ts';
import { usageEndpoints } from './usage.ts';
import { userEndpoints } from './users.ts';
import { beginVolumeDataSession } from './volume-data.ts';
import { volumeEndpoints } from './volumes.ts';
import { whatIfEndpoints } from './whatif.ts';
import { dnsZoneEndpoints } from './zones.ts';

export const API_HANDLERS = {
  ...membershipEndpoints,
  ...inviteEndpoints,
  ...stateBackupEndpoints,
  ...backupEndpoints,
  ...drillEndpoints,
  ...hostEndpoints,
  ...serviceEndpoints,
  ...bindSourceEndpoints,
  ...taskEndpoints,
  ...jobEndpoints,
  ...dnsEndpoints,
  ...usageEndpoints,
  ...usageHistoryEndpoints,
  ...networkCheckEndpoints,
  ...encryptionEndpoints,
  ...volumeEndpoints,
  ...recoveryEndpoints,
  ...imageEndpoints,
  ...configAndSecretEndpoints,
  ...domainEndpoints,
  ...dnsZoneEndpoints,
  ...accessRuleEndpoints,
  ...userEndpoints,
  ...ingressCheckEndpoints,
  ...whatIfEndpoints,
  ...alertEndpoints,
  ...stackEndpoints,
  ...composeDownEndpoints,
  ...statusEndpoints,
  ...operationEndpoints,
  'GET /services/:service/failed-output': readFailedOutput,
} satisfies ApiHandlers<never>;

type ValueOf<Table> = Table[keyof Table];
/** The sum of the parts that these handlers declare. */
type PartsOf<Handler> = [Handler] extends [(request: ApiRequest<infer P>, more: never) => unknown]
  ? P
  : never;
type OwnParts = PartsOf<ValueOf<typeof API_HANDLERS>>;

/** Endpoints that write their answer line by line. */
export const STREAM_HANDLERS = {
  'GET /services/:service/logs': streamLogs,
  'GET /host-logs': streamHostLogs,
  'GET /events': streamMeshEvents,
  'GET /state': streamState,
  'GET /operations/:operation': streamOperation,
} satisfies Record<ApiRouteWith<{ kind: 'stream' }>, unknown>;

type OperationParts = OwnParts & FreshnessContext & CloneStepContext & MoveParts & ComposeReplaceContext;
type Operated = (request: ApiRequest<OperationParts>) => PlannedOperation<ApiAnswer<unknown>, object>;

/** Endpoints that check a request and return its operation. */
export const OPERATION_HANDLERS = {
  'POST /deploy/replace-compose': (request) =>
    beginReplaceCompose(memberOf(request), request, shipmentIn(request.query)),
  'POST /repository/restore': (request) =>
    beginMeshRestore(memberOf(request), request, localApiFor(API_HANDLERS, request)),
  'POST /repository/list': (request) => beginRepositoryListing(memberOf(request), request),
  'POST /restore': (request) => {
    orFail(readState(request, unfinishedUpgradeFailure));
    return beginStateRestore(request, localApiFor(API_HANDLERS, request), (spec) =>
      readState(request, (state) => presentRuleNotes(state, [spec])),
    );
  },
  'POST /stacks/:stack/restore': (request) =>
    beginStackRestore(memberOf(request), request, localApiFor(API_HANDLERS, request)),
  'POST /stacks/:stack/recover': (request) =>
    beginRecovery(memberOf(request), request, localApiFor(API_HANDLERS, request)),
  'POST /volumes/:volume/restore': (request) => beginVolumeRestore(memberOf(request), request),
  'POST /run': (request) => beginOneOffRun(memberOf(request), request, localApiFor(API_HANDLERS, request)),
  'POST /run/:service/resume': (request) =>
    resumeOneOffRun(memberOf(request), request, localApiFor(API_HANDLERS, request)),
  'POST /backups': handleMeshBackupSetup,
  'POST /backups/:name/run': beginBackupRun,
  'POST /backups/:name/before-release': beginPreReleaseBackup,
  'POST /stacks/:stack/clone': beginClone,
  'POST /stacks/:stack/drill': beginDrill,
  'POST /hosts/:host/drain': beginHostDrain,
  'POST /volumes/:volume/move': beginMoveOperation,
} satisfies Record<ApiRouteWith<{ kind: 'operation' }>, Operated>;

interface Upgraded {
  begin(request: ApiRequest<never>): Promise<ExecSession>;
  /** the message when the session breaks, instead of an exit code */
  lost(why: string): string;
}

/**
 * Endpoints that upgrade the connection to a two-way stream: exec, copy, and transfers of volumes and images.
 */
export const HTTP_UPGRADE_HANDLERS = {
  'POST /exec': {
    begin: beginExec,
    lost: (why) => `the connection to the command was lost (${why}): it may still be running`,
  },
  'POST /run/:service/attach': {
    begin: beginAttach,
    lost: (why) => `the connection to the command was lost (${why})`,
  },
  'POST /forward': { begin: beginPortForward, lost: (why) => `a connection to the task was lost (${why})` },
  'POST /copy': { begin: beginContainerCopy, lost: (why) => `copying stopped: ${why}` },
  'POST /volume-move': { begin: beginMoveSession, lost: interruptedMoveMessage },
  'POST /image-data': { begin: beginImageUpload, lost: (why) => `the image was not sent: ${why}` },
  'POST /volume-data': { begin: beginVolumeDataSession, lost: (why) => `copying stopped: ${why}` },
} satisfies Record<ApiRouteWith<{ kind: 'upgrade' }>, Upgraded>;

export type ApiParts = OperationParts &
  PartsOf<ValueOf<typeof STREAM_HANDLERS> | ValueOf<typeof HTTP_UPGRADE_HANDLERS>['begin']>;
