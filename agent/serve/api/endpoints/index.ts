/** Collects all endpoint groups. The compiler names each route of protocol/base/contract/routes.ts that has no handler here. */

import type { RouteWith } from '../../../../protocol/base/contract/routes.ts';
import type { Planned } from '../../../between/operations/registry.ts';
import type { Cloning } from '../../../data/clone/steps.ts';
import { beginRestore } from '../../../data/mesh-backup/restore.ts';
import { beginReplaceCompose } from '../../../data/replace-compose/begin.ts';
import type { Replacing } from '../../../data/replace-compose/journal.ts';
import { beginListing } from '../../../data/restore/list.ts';
import { beginMeshRestore } from '../../../data/restore/mesh.ts';
import { beginStackRestore } from '../../../data/restore/stack.ts';
import { beginVolumeRestore } from '../../../data/restore/volume.ts';
import type { ExecSession } from '../../../drivers/engine/engine.ts';
import { beginRun, resumeRun } from '../../../features/run/run.ts';
import type { Answer } from '../../../loop/core.ts';
import { type Answering, type Handlers, memberOf, ownRoutes, type Request } from '../../requests/handler.ts';
import { access } from './access.ts';
import { beginAttach } from './attach.ts';
import { backup } from './backup.ts';
import { backups, planBackupRun, planBackupSet, planReleaseBackup } from './backups.ts';
import { beginClone, beginDrill, clones } from './clones.ts';
import { beginCopy } from './copy.ts';
import { domains } from './domains.ts';
import { down } from './down.ts';
import { planDrain } from './drain.ts';
import { encryption } from './encryption.ts';
import { entry } from './entry.ts';
import { streamEvents } from './events.ts';
import { beginExec } from './exec.ts';
import { files } from './files.ts';
import { beginForward } from './forward.ts';
import { history } from './history.ts';
import { streamHostLogs } from './host-logs.ts';
import { hosts } from './hosts.ts';
import { beginImageData, images } from './images.ts';
import { invites } from './invites.ts';
import { jobs } from './jobs.ts';
import { localFiles } from './local-files.ts';
import { streamLogs } from './logs.ts';
import { membership } from './membership.ts';
import { beginVolumeMove, lostMove, type MoveParts, planVolumeMove } from './move-volume.ts';
import { names } from './names.ts';
import { network } from './network.ts';
import { notify } from './notify.ts';
import { operations, streamOperation } from './operations.ts';
import { services } from './services.ts';
import { stacks } from './stacks.ts';
import { streamState } from './state.ts';
import { status } from './status.ts';
import { tasks } from './tasks.ts';
import { usage } from './usage.ts';
import { users } from './users.ts';
import { beginVolumeData } from './volume-data.ts';
import { volumes } from './volumes.ts';
import { whatif } from './whatif.ts';
import { zones } from './zones.ts';

export const HANDLERS = {
  ...membership,
  ...invites,
  ...backup,
  ...backups,
  ...clones,
  ...hosts,
  ...services,
  ...localFiles,
  ...tasks,
  ...jobs,
  ...names,
  ...usage,
  ...history,
  ...network,
  ...encryption,
  ...volumes,
  ...images,
  ...files,
  ...domains,
  ...zones,
  ...access,
  ...users,
  ...entry,
  ...whatif,
  ...notify,
  ...stacks,
  ...down,
  ...status,
  ...operations,
} satisfies Handlers<never>;

type ValueOf<Table> = Table[keyof Table];
/** The sum of the parts that these handlers declare. */
type PartsOf<Handler> = [Handler] extends [(request: Request<infer P>, more: never) => unknown] ? P : never;
type OwnParts = PartsOf<ValueOf<typeof HANDLERS>>;

/** Endpoints that write their answer line by line. */
export const STREAMED = {
  'GET /services/:service/logs': streamLogs,
  'GET /host-logs': streamHostLogs,
  'GET /events': streamEvents,
  'GET /state': streamState,
  'GET /operations/:operation': streamOperation,
} satisfies Record<RouteWith<{ kind: 'stream' }>, unknown>;

type OperationParts = OwnParts & Answering & Cloning & MoveParts & Replacing;
type Operated = (request: Request<OperationParts>) => Planned<Answer<unknown>, object>;

/** Endpoints that check a request and return its operation. */
export const OPERATED = {
  'POST /deploy/replace-compose': (request) => beginReplaceCompose(memberOf(request), request),
  'POST /repository/restore': (request) =>
    beginMeshRestore(memberOf(request), request, ownRoutes(HANDLERS, request)),
  'POST /repository/list': (request) => beginListing(memberOf(request), request),
  'POST /restore': (request) => beginRestore(request, ownRoutes(HANDLERS, request)),
  'POST /stacks/:stack/restore': (request) =>
    beginStackRestore(memberOf(request), request, ownRoutes(HANDLERS, request)),
  'POST /volumes/:volume/restore': (request) => beginVolumeRestore(memberOf(request), request),
  'POST /run': (request) => beginRun(memberOf(request), request, ownRoutes(HANDLERS, request)),
  'POST /run/:service/resume': (request) =>
    resumeRun(memberOf(request), request, ownRoutes(HANDLERS, request)),
  'POST /backups': planBackupSet,
  'POST /backups/:name/run': planBackupRun,
  'POST /backups/:name/before-release': planReleaseBackup,
  'POST /stacks/:stack/clone': beginClone,
  'POST /stacks/:stack/drill': beginDrill,
  'POST /hosts/:host/drain': planDrain,
  'POST /volumes/:volume/move': planVolumeMove,
} satisfies Record<RouteWith<{ kind: 'operation' }>, Operated>;

interface Upgraded {
  begin(request: Request<never>): Promise<ExecSession>;
  /** the message when the session breaks, instead of an exit code */
  lost(why: string): string;
}

/** Endpoints that upgrade the connection to a two-way stream: exec, copy, and transfers of volumes and images. */
export const UPGRADED = {
  'POST /exec': {
    begin: beginExec,
    lost: (why) => `the connection to the command was lost (${why}): it may still be running`,
  },
  'POST /run/:service/attach': {
    begin: beginAttach,
    lost: (why) => `the connection to the command was lost (${why})`,
  },
  'POST /forward': { begin: beginForward, lost: (why) => `a connection to the task was lost (${why})` },
  'POST /copy': { begin: beginCopy, lost: (why) => `copying stopped: ${why}` },
  'POST /volume-move': { begin: beginVolumeMove, lost: lostMove },
  'POST /image-data': { begin: beginImageData, lost: (why) => `the image was not sent: ${why}` },
  'POST /volume-data': { begin: beginVolumeData, lost: (why) => `copying stopped: ${why}` },
} satisfies Record<RouteWith<{ kind: 'upgrade' }>, Upgraded>;

export type ApiParts = OperationParts & PartsOf<ValueOf<typeof STREAMED> | ValueOf<typeof UPGRADED>['begin']>;
