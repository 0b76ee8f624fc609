/**
 * Decides which jobs a deploy repeats for their bind mounts (rule C67), and stores which defaults a service
 * follows (rule C68).
 */

import { isAnyJob, isAwaitedJob } from '../../../auction/jobs/former-runs.ts';
import { runningClaims } from '../../../auction/slots/slots.ts';
import type { LegacyDefaults } from '../../../base/contract/backup.ts';
import type { DeployResult } from '../../../base/contract/results.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { DONE_ON_EXIT_LABEL, RUN_ONCE_LABEL, RUN_POLICY_LABEL } from '../../../base/formats/labels.ts';
import { restrictedUser } from '../../../base/formats/rights.ts';
import { DATA_RESET_PATTERN } from '../../../base/formats/word-lists.ts';
import type { DeployCommand } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { sameValue } from '../../../base/wire/same.ts';
import {
  deriveLegacyDefaults,
  describeLegacyDefaults,
  LEGACY_DEFAULTS_GROUP,
  remainingLegacyDefaults,
} from '../../../model/services/kept-defaults.ts';
import { asksRestartAlways } from '../../../model/services/parts.ts';
import { type Service, shortName } from '../../../model/services/read.ts';
import { withSpecLabels, writeGroup } from '../../../model/services/write.ts';
import { bindMountPlansOf, hasNonSystemBind } from '../../../model/volumes/folders.ts';
import { cannotRunSideBySide, usesHostNetOrDevice } from '../../../model/volumes/replacement.ts';
import { addNotes } from '../../notes/findings.ts';
import { latestSpec } from '../../users/grants.ts';
import { whyAdminOnly } from '../../users/host-access.ts';
import { mayRerunJob } from '../../users/repeats.ts';

function actionOf(held: Service): string {
  const { Command, Args } = held.spec.TaskTemplate.ContainerSpec;
  return [shortName(held), Command, Args].join(' ');
}

/**
 * Splits `reset_db`, `resetDb` and `resetdb` into two words, like `reset-db`. Version 0.5 read them as one
 * word, and a job that it has repeated is still repeated.
 */
function seemsToReset(action: string, runs: LegacyDefaults['runs']): boolean {
  const words = action.replace(/_|(?<=[a-z])(?=[A-Z])|db/g, ' ');
  return DATA_RESET_PATTERN.test(action) || (runs !== 'repeated' && DATA_RESET_PATTERN.test(words));
}

export function isDeployerBarred(state: State, command: DeployCommand, held: Service | undefined): boolean {
  const user = restrictedUser(command.user);
  return Boolean(user && held && whyAdminOnly(state, user, held));
}

function keptOf(
  state: State,
  { checkout = {} }: DeployCommand,
  held: Service,
  given: ServiceSpec,
): LegacyDefaults {
  if (held.kept) return remainingLegacyDefaults(held.kept, given);
  const former = deriveLegacyDefaults(held.spec, {
    isRepeatable: isAwaitedJob(state, held) && hasNonSystemBind(held.spec),
    action: actionOf(held),
    written: bindMountPlansOf(given).flatMap(({ path }) => checkout[path] ?? []),
    mustStopFirst: isAnyJob(state, held) || cannotRunSideBySide(held) || usesHostNetOrDevice(held),
    isListening: runningClaims(state, held).some(({ body }) => body.listening),
  });
  return remainingLegacyDefaults(former, given);
}

/**
 * Decides whether a finished service runs again, for `runs: always` or because a bind mount may hold new
 * work. `braked` means no, since the job may destroy data. `barred` means no, since only an admin may run it
 * again.
 */
export function decideRerun(
  state: State,
  command: DeployCommand,
  held: Service,
  spec: ServiceSpec,
): 'yes' | 'no' | 'braked' | 'barred' {
  const once = spec.Labels?.[RUN_ONCE_LABEL];
  const chosen = spec.Labels?.[RUN_POLICY_LABEL];
  const isAlways = chosen === 'always';
  if (!isAlways && (chosen || once === 'true' || !hasNonSystemBind(spec))) return 'no';
  const user = restrictedUser(command.user);
  const isAdmin = !user;
  if (command.rerun && isAdmin) return 'yes';
  if (!isAlways && !isAwaitedJob(state, held)) return 'no';
  const due = isAdmin || mayRerunJob(state, user, held) ? 'yes' : 'barred';
  if (isAlways || once === 'false') return due;
  const { runs } = keptOf(state, command, held, spec);
  if (!command.rerun && seemsToReset(actionOf(held), runs)) return 'braked';
  return runs === undefined || (runs === 'repeated' && isAdmin) ? due : 'no';
}

/**
 * Keeps the stored value of the label that lets a service finish (set by `shoal compose up`), where this
 * deploy may not change how the service restarts. Only a file that asks for restarts removes the label, or a
 * finished import would begin to loop.
 */
export function withStoredDoneOnExit(
  state: State,
  command: DeployCommand,
  held: Service | undefined,
  given: ServiceSpec,
): ServiceSpec {
  const stored = held && latestSpec(held).Labels?.[DONE_ON_EXIT_LABEL];
  if (stored === given.Labels?.[DONE_ON_EXIT_LABEL]) return given;
  const isTooNew = held && !command.exact && keptOf(state, command, held, given).restart;
  const isUnsaid = !command.exact && !command.edit && !asksRestartAlways(given);
  const isKept = (stored === undefined ? isTooNew : isUnsaid) || isDeployerBarred(state, command, held);
  return isKept ? withSpecLabels(given, { [DONE_ON_EXIT_LABEL]: stored }) : given;
}

function keptAfter(state: State, command: DeployCommand, held: Service | undefined, given: ServiceSpec) {
  // A backup made by 0.5 has no `keptDefaults`, so its services count as stored by 0.5.
  if (command.exact && command.stack === null) return command.keptDefaults?.[given.Name];
  if (!held) return {};
  // Only the deploy of a file tells which paths are in the project's folder.
  return command.edit && !held.kept ? undefined : keptOf(state, command, held, given);
}

/**
 * Stores which older defaults a service keeps, and adds a note for each new one. `given` is the specification
 * as the client has sent it.
 */
export function storeLegacyDefaults(
  state: State,
  command: DeployCommand,
  held: Service | undefined,
  given: ServiceSpec,
  result: DeployResult,
): void {
  if (isDeployerBarred(state, command, held)) return;
  const kept = keptAfter(state, command, held, given);
  const before = held?.kept;
  if (!kept || sameValue(kept, before)) return;
  writeGroup(state, result.id, LEGACY_DEFAULTS_GROUP, kept);
  const told = describeLegacyDefaults(result.service, before);
  const news = describeLegacyDefaults(result.service, kept).filter((text) => !told.includes(text));
  addNotes(result, 'kept-default', news);
}
