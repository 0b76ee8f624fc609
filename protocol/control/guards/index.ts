/** Lists all guards, and what each does about a change of each origin. To add one, write its file and add a line here. */

import type { Failure } from '../../base/contract/errors.ts';
import type { GuardKind } from '../../base/contract/findings.ts';
import { failure } from '../../base/failures/errors.ts';
import type { State } from '../../base/state.ts';
import { accessRules } from './access-rules.ts';
import { addedDomains } from './added-domains.ts';
import { agentChecks } from './agent-checks.ts';
import { autoUpdates } from './auto-updates.ts';
import { autoscale } from './autoscale.ts';
import { backups } from './backups.ts';
import { bypass } from './bypass.ts';
import { type Change, type Fault, type Guard, ORIGINS, unchanged } from './change.ts';
import { closedPort } from './closed-port.ts';
import { dataApart } from './data-apart.ts';
import { compression, domains } from './domains.ts';
import { drills } from './drills.ts';
import { encryptedNetworks } from './encryption.ts';
import { expiry } from './expiry.ts';
import { folders } from './folders.ts';
import { imageName } from './image-name.ts';
import { isolation } from './isolation.ts';
import { keptFolders } from './kept-folders.ts';
import { lostFiles } from './lost-files.ts';
import { otherFolder } from './other-folder.ts';
import { otherStack } from './other-stack.ts';
import { overtaken } from './overtaken.ts';
import { ports } from './ports.ts';
import { processors } from './processors.ts';
import { registry } from './registry.ts';
import { releaseSize } from './release-size.ts';
import { renamedStack } from './renamed-stack.ts';
import { reserved } from './reserved.ts';
import { rowSize } from './row-size.ts';
import { runsSetting } from './runs.ts';
import { schedule } from './schedule.ts';
import { shape } from './shape.ts';
import { knownSite } from './site.ts';
import { socket } from './socket.ts';
import { standbys } from './standbys.ts';
import { startOrder } from './start-order.ts';
import { unhealthySetting } from './unhealthy.ts';
import { volumeSearch } from './volume-search.ts';
import { wayBack } from './way-back.ts';

const REFUSE = 'refuse';
const WARN = 'warn';
const SKIP = 'skip';
type Answer = typeof REFUSE | typeof WARN | typeof SKIP;

type OneForEach<Origins> = { [Column in keyof Origins]: Answer };
type Line = [Guard, GuardKind, ...OneForEach<typeof ORIGINS>];

/**
 * The guards run in this order, and the first refusal is the answer. Choose REFUSE unless there is a reason against it:
 *
 * - A restore brings back services that have run, one after the other, so what they need may still be missing. It warns only of
 *   what it takes from another service, and of a missing site.
 * - A rollback is wanted in an emergency. It is refused only if it could not run, would harm another service, or would expose data.
 *   It has a note of its own for another volume.
 * - `wayBack` only warns, because the update that it concerns may be the very repair.
 * - Nothing may keep an operator from taking a domain off the internet.
 * - Docker's clients may move a service to another stack.
 * - A release waits in one row only after a deploy, and `lostFiles` and `keptFolders` concern only earlier versions.
 * - Only a file is planned before a build, or renames a service, so `overtaken` and `addedDomains` concern no other origin.
 * - An operator may pin an image by hand although it has automatic updates, and those check their services themselves.
 */
// biome-ignore format: the columns stay aligned
export const GUARDS: readonly Line[] = [
  //                  kind                file    docker  restore update  scale   label   rollback secret  automatic remove
  [shape,             'shape',            REFUSE, REFUSE, REFUSE, REFUSE, REFUSE, REFUSE, REFUSE,  REFUSE, REFUSE,   REFUSE],
  [overtaken,         'overtaken',        REFUSE, SKIP,   SKIP,   SKIP,   SKIP,   SKIP,   SKIP,    SKIP,   SKIP,     SKIP],
  [isolation,         'isolation',        REFUSE, REFUSE, REFUSE, REFUSE, REFUSE, REFUSE, REFUSE,  REFUSE, REFUSE,   REFUSE],
  [drills,            'drills',           REFUSE, REFUSE, SKIP,   REFUSE, REFUSE, REFUSE, REFUSE,  REFUSE, REFUSE,   REFUSE],
  [expiry,            'expiry-settings',  REFUSE, REFUSE, REFUSE, REFUSE, REFUSE, REFUSE, REFUSE,  REFUSE, REFUSE,   REFUSE],
  [volumeSearch,      'volume-search',    REFUSE, REFUSE, REFUSE, REFUSE, REFUSE, REFUSE, REFUSE,  REFUSE, REFUSE,   REFUSE],
  [otherFolder,       'other-folder',     REFUSE, REFUSE, SKIP,   REFUSE, REFUSE, REFUSE, SKIP,    REFUSE, REFUSE,   REFUSE],
  [renamedStack,      'renamed-stack',    REFUSE, REFUSE, WARN,   REFUSE, REFUSE, REFUSE, REFUSE,  REFUSE, REFUSE,   REFUSE],
  [standbys,          'standby-settings', REFUSE, REFUSE, SKIP,   REFUSE, REFUSE, REFUSE, WARN,    REFUSE, REFUSE,   REFUSE],
  [dataApart,         'data-apart',       REFUSE, REFUSE, SKIP,   REFUSE, REFUSE, REFUSE, REFUSE,  REFUSE, REFUSE,   REFUSE],
  [registry,          'registry',         REFUSE, REFUSE, SKIP,   REFUSE, REFUSE, REFUSE, REFUSE,  REFUSE, REFUSE,   REFUSE],
  [otherStack,        'other-stack',      REFUSE, SKIP,   REFUSE, REFUSE, REFUSE, REFUSE, REFUSE,  REFUSE, REFUSE,   REFUSE],
  [imageName,         'image-name',       REFUSE, REFUSE, REFUSE, REFUSE, REFUSE, REFUSE, REFUSE,  REFUSE, REFUSE,   REFUSE],
  [schedule,          'schedule',         REFUSE, REFUSE, REFUSE, REFUSE, REFUSE, REFUSE, REFUSE,  REFUSE, REFUSE,   REFUSE],
  [socket,            'socket',           REFUSE, REFUSE, SKIP,   REFUSE, REFUSE, REFUSE, WARN,    REFUSE, REFUSE,   REFUSE],
  [rowSize,           'row-size',         REFUSE, REFUSE, REFUSE, REFUSE, REFUSE, REFUSE, REFUSE,  REFUSE, REFUSE,   REFUSE],
  [releaseSize,       'release-size',     REFUSE, REFUSE, REFUSE, SKIP,   SKIP,   SKIP,   SKIP,    REFUSE, REFUSE,   REFUSE],
  [startOrder,        'start-order',      REFUSE, REFUSE, SKIP,   REFUSE, REFUSE, REFUSE, REFUSE,  REFUSE, REFUSE,   REFUSE],
  [ports,             'ports',            REFUSE, REFUSE, WARN,   REFUSE, REFUSE, REFUSE, REFUSE,  REFUSE, REFUSE,   REFUSE],
  [closedPort,        'closed-port',      REFUSE, WARN,   SKIP,   WARN,   SKIP,   REFUSE, SKIP,    SKIP,   SKIP,     SKIP],
  [reserved,          'reserved',         REFUSE, REFUSE, WARN,   REFUSE, REFUSE, REFUSE, REFUSE,  REFUSE, REFUSE,   SKIP],
  [agentChecks,       'agent-checks',     REFUSE, REFUSE, SKIP,   REFUSE, REFUSE, REFUSE, WARN,    REFUSE, REFUSE,   REFUSE],
  [unhealthySetting,  'unhealthy',        REFUSE, REFUSE, SKIP,   REFUSE, REFUSE, REFUSE, WARN,    REFUSE, REFUSE,   REFUSE],
  [runsSetting,       'job-runs',         REFUSE, REFUSE, WARN,   REFUSE, REFUSE, REFUSE, WARN,    REFUSE, REFUSE,   REFUSE],
  [autoscale,         'autoscale',        REFUSE, REFUSE, WARN,   REFUSE, REFUSE, REFUSE, WARN,    REFUSE, REFUSE,   REFUSE],
  [knownSite,         'unknown-site',     REFUSE, REFUSE, WARN,   REFUSE, REFUSE, REFUSE, WARN,    REFUSE, REFUSE,   REFUSE],
  [autoUpdates,       'auto-updates',     REFUSE, REFUSE, SKIP,   WARN,   REFUSE, REFUSE, WARN,    REFUSE, SKIP,     REFUSE],
  [folders,           'folders',          REFUSE, REFUSE, SKIP,   REFUSE, REFUSE, REFUSE, WARN,    REFUSE, REFUSE,   REFUSE],
  [backups,           'backup-settings',  REFUSE, REFUSE, SKIP,   REFUSE, REFUSE, REFUSE, WARN,    REFUSE, REFUSE,   REFUSE],
  [processors,        'processors',       REFUSE, REFUSE, SKIP,   REFUSE, REFUSE, REFUSE, WARN,    REFUSE, REFUSE,   REFUSE],
  [domains,           'domains',          REFUSE, REFUSE, WARN,   REFUSE, REFUSE, REFUSE, REFUSE,  REFUSE, REFUSE,   SKIP],
  [compression,       'domains',          REFUSE, REFUSE, SKIP,   REFUSE, REFUSE, REFUSE, SKIP,    REFUSE, REFUSE,   SKIP],
  [addedDomains,      'added-domains',    REFUSE, SKIP,   SKIP,   SKIP,   SKIP,   SKIP,   SKIP,    SKIP,   SKIP,     SKIP],
  [wayBack,           'way-back',         WARN,   WARN,   WARN,   WARN,   WARN,   WARN,   WARN,    WARN,   WARN,     WARN],
  [accessRules,       'access-rules',     REFUSE, REFUSE, SKIP,   REFUSE, REFUSE, REFUSE, REFUSE,  REFUSE, REFUSE,   SKIP],
  [bypass,            'bypass',           REFUSE, REFUSE, REFUSE, REFUSE, REFUSE, REFUSE, REFUSE,  REFUSE, REFUSE,   REFUSE],
  [encryptedNetworks, 'encryption',       REFUSE, REFUSE, REFUSE, REFUSE, REFUSE, REFUSE, REFUSE,  REFUSE, REFUSE,   REFUSE],
  [lostFiles,         'lost-files',       SKIP,   SKIP,   SKIP,   SKIP,   SKIP,   SKIP,   REFUSE,  SKIP,   SKIP,     SKIP],
  [keptFolders,       'kept-folders',     SKIP,   SKIP,   SKIP,   SKIP,   SKIP,   SKIP,   WARN,    SKIP,   SKIP,     SKIP],
];

type Warning = Fault & { kind: GuardKind };

/** Returns the first refusal of a change, or else its warnings. It writes nothing. */
export function checkChange(state: State, change: Change): Failure | { warnings: Warning[] } {
  const column = ORIGINS.indexOf(change.origin);
  const warnings: Warning[] = [];
  for (const [guard, kind, ...answers] of GUARDS) {
    const answer = answers[column];
    if (answer === SKIP) continue;
    const faults = guard(state, change);
    if (faults.length === 0) continue;
    const old = guard(state, unchanged(change));
    const added = faults.filter((fault) => !old.some((one) => isSame(one, fault)));
    const [first] = added;
    if (first && answer === REFUSE) return failure(first.code, first.message, kind);
    // The deploy of a file also reports its old faults, since the author can fix them there.
    const told = change.origin === 'file' ? faults : added;
    warnings.push(...told.map((fault) => ({ ...fault, kind })));
  }
  return { warnings: warnings.filter((fault, at) => warnings.findIndex((one) => isSame(one, fault)) === at) };
}

const isSame = (a: Fault, b: Fault): boolean => a.service === b.service && a.message === b.message;
