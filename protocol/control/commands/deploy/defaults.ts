/** Decides which jobs a deploy repeats for their bind mounts (rule C67), and stores which defaults a service follows (rule C68). */

import { isAnyJob, isAwaitedJob } from '../../../auction/jobs/former-runs.ts';
import { runningClaims } from '../../../auction/slots/slots.ts';
import type { KeptDefaults } from '../../../base/contract/backup.ts';
import type { DeployResult } from '../../../base/contract/results.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { FINISHES_LABEL, ONCE_LABEL, RUNS_LABEL } from '../../../base/formats/labels.ts';
import { limited } from '../../../base/formats/rights.ts';
import { OF_RESETS } from '../../../base/formats/word-lists.ts';
import type { Deploy } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { sameValue } from '../../../base/wire/same.ts';
import { formerDefaults, KEPT_GROUP, keptTexts, stillKept } from '../../../model/services/kept-defaults.ts';
import { saysAlways } from '../../../model/services/parts.ts';
import { type Service, shortName } from '../../../model/services/read.ts';
import { withLabels, writeGroup } from '../../../model/services/write.ts';
import { foldersOf, hasBindMount } from '../../../model/volumes/folders.ts';
import { holdsPartOfHost, isExclusive } from '../../../model/volumes/replacement.ts';
import { addNotes } from '../../notes/findings.ts';
import { wantedSpec } from '../../users/grants.ts';
import { whyBarred } from '../../users/host-access.ts';
import { mayRepeat } from '../../users/repeats.ts';

function actionOf(held: Service): string {
  const { Command, Args } = held.spec.TaskTemplate.ContainerSpec;
  return [shortName(held), Command, Args].join(' ');
}

/** Splits `reset_db`, `resetDb` and `resetdb` into two words, like `reset-db`. Version 0.5 read them as one word, and a job that it has repeated is still repeated. */
function seemsToReset(action: string, runs: KeptDefaults['runs']): boolean {
  const words = action.replace(/_|(?<=[a-z])(?=[A-Z])|db/g, ' ');
  return OF_RESETS.test(action) || (runs !== 'repeated' && OF_RESETS.test(words));
}

export function isBarred(state: State, command: Deploy, held: Service | undefined): boolean {
  const user = limited(command.user);
  return Boolean(user && held && whyBarred(state, user, held));
}

function keptOf(state: State, { checkout = {} }: Deploy, held: Service, given: ServiceSpec): KeptDefaults {
  if (held.kept) return stillKept(held.kept, given);
  const former = formerDefaults(held.spec, {
    isRepeatable: isAwaitedJob(state, held) && hasBindMount(held.spec),
    action: actionOf(held),
    written: foldersOf(given).flatMap(({ path }) => checkout[path] ?? []),
    mustStopFirst: isAnyJob(state, held) || isExclusive(held) || holdsPartOfHost(held),
    isListening: runningClaims(state, held).some(({ body }) => body.listening),
  });
  return stillKept(former, given);
}

/** Decides whether a finished service runs again, for `runs: always` or because a bind mount may hold new work. `braked` means no, since the job may destroy data. `barred` means no, since only an admin may run it again. */
export function repeatFor(
  state: State,
  command: Deploy,
  held: Service,
  spec: ServiceSpec,
): 'yes' | 'no' | 'braked' | 'barred' {
  const once = spec.Labels?.[ONCE_LABEL];
  const chosen = spec.Labels?.[RUNS_LABEL];
  const isAlways = chosen === 'always';
  if (!isAlways && (chosen || once === 'true' || !hasBindMount(spec))) return 'no';
  const user = limited(command.user);
  const isAdmin = !user;
  if (command.rerun && isAdmin) return 'yes';
  if (!isAlways && !isAwaitedJob(state, held)) return 'no';
  const due = isAdmin || mayRepeat(state, user, held) ? 'yes' : 'barred';
  if (isAlways || once === 'false') return due;
  const { runs } = keptOf(state, command, held, spec);
  if (!command.rerun && seemsToReset(actionOf(held), runs)) return 'braked';
  return runs === undefined || (runs === 'repeated' && isAdmin) ? due : 'no';
}

/** Keeps the stored value of the label that lets a service finish (set by `shoal compose up`), where this deploy may not change how the service restarts. Only a file that asks for restarts removes the label, or a finished import would begin to loop. */
export function withKeptRestart(
  state: State,
  command: Deploy,
  held: Service | undefined,
  given: ServiceSpec,
): ServiceSpec {
  const stored = held && wantedSpec(held).Labels?.[FINISHES_LABEL];
  if (stored === given.Labels?.[FINISHES_LABEL]) return given;
  const isTooNew = held && !command.exact && keptOf(state, command, held, given).restart;
  const isUnsaid = !command.exact && !command.edit && !saysAlways(given);
  const isKept = (stored === undefined ? isTooNew : isUnsaid) || isBarred(state, command, held);
  return isKept ? withLabels(given, { [FINISHES_LABEL]: stored }) : given;
}

function keptAfter(state: State, command: Deploy, held: Service | undefined, given: ServiceSpec) {
  // A backup made by 0.5 has no `keptDefaults`, so its services count as stored by 0.5.
  if (command.exact && command.stack === null) return command.keptDefaults?.[given.Name];
  if (!held) return {};
  // Only the deploy of a file tells which paths are in the project's folder.
  return command.edit && !held.kept ? undefined : keptOf(state, command, held, given);
}

/** Stores which older defaults a service keeps, and adds a note for each new one. `given` is the specification as the client has sent it. */
export function storeKept(
  state: State,
  command: Deploy,
  held: Service | undefined,
  given: ServiceSpec,
  result: DeployResult,
): void {
  if (isBarred(state, command, held)) return;
  const kept = keptAfter(state, command, held, given);
  const before = held?.kept;
  if (!kept || sameValue(kept, before)) return;
  writeGroup(state, result.id, KEPT_GROUP, kept);
  const told = keptTexts(result.service, before);
  const news = keptTexts(result.service, kept).filter((text) => !told.includes(text));
  addNotes(result, 'kept-default', news);
}
