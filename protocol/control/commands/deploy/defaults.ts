/** Decides which jobs a deploy repeats for their bind mounts (rule C67). */

import { isAwaitedJob } from '../../../auction/jobs/former-runs.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { DONE_ON_EXIT_LABEL, RUN_ONCE_LABEL, RUN_POLICY_LABEL } from '../../../base/formats/labels.ts';
import { restrictedUser } from '../../../base/formats/rights.ts';
import { DATA_RESET_PATTERN } from '../../../base/formats/word-lists.ts';
import type { Command, DeployCommand } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { asksRestartAlways, latestSpec } from '../../../model/services/parts.ts';
import { type Service, shortName } from '../../../model/services/read.ts';
import { withSpecLabels } from '../../../model/services/write.ts';
import { hasNonSystemBind } from '../../../model/volumes/folders.ts';
import { whyAdminOnly } from '../../users/host-access.ts';

function actionOf(held: Service): string {
  const { Command, Args } = held.spec.TaskTemplate.ContainerSpec;
  return [shortName(held), Command, Args].join(' ');
}

/** Splits `reset_db`, `resetDb` and `resetdb` into two words, like `reset-db`. */
function seemsToReset(action: string): boolean {
  const words = action.replace(/_|(?<=[a-z])(?=[A-Z])|db/g, ' ');
  return DATA_RESET_PATTERN.test(action) || DATA_RESET_PATTERN.test(words);
}

export function isDeployerBarred(
  state: State,
  command: Pick<Command, 'user'>,
  held: Service | undefined,
): boolean {
  const user = restrictedUser(command.user);
  return Boolean(user && held && whyAdminOnly(state, user, held));
}

/**
 * Decides whether a finished service runs again, for `runs: always` or because a bind mount may hold new
 * work. `braked` means no, since the job may destroy data.
 */
export function decideRerun(
  state: State,
  command: DeployCommand,
  held: Service,
  spec: ServiceSpec,
): 'yes' | 'no' | 'braked' {
  const once = spec.Labels?.[RUN_ONCE_LABEL];
  const chosen = spec.Labels?.[RUN_POLICY_LABEL];
  const isAlways = chosen === 'always';
  if (!isAlways && (chosen || once === 'true' || !hasNonSystemBind(spec))) return 'no';
  if (command.rerun && !restrictedUser(command.user)) return 'yes';
  if (!isAlways && !isAwaitedJob(state, held)) return 'no';
  if (isAlways || once === 'false') return 'yes';
  return !command.rerun && seemsToReset(actionOf(held)) ? 'braked' : 'yes';
}

/**
 * Keeps the stored value of the label that lets a service finish, where this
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
  const isUnsaid = !command.exact && !command.edit && !asksRestartAlways(given);
  const isKept = (stored !== undefined && isUnsaid) || isDeployerBarred(state, command, held);
  return isKept ? withSpecLabels(given, { [DONE_ON_EXIT_LABEL]: stored }) : given;
}
