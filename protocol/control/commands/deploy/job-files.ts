/** Keeps a deploy from running a job again for a config or secret whose content the job already had, or that a command has set (rule D11). */

import { forNextRun, keepsFiles, withSetFiles } from '../../../auction/jobs/job-files.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { ONE_OFF_LABEL } from '../../../base/formats/labels.ts';
import type { Deploy } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { makesVersion } from '../../../base/wait/standing.ts';
import { usesOf, withVersions } from '../../../model/files/uses.ts';
import { hasContent, readContent } from '../../../model/objects/files/content.ts';
import { readVersion } from '../../../model/objects/files/versions.ts';
import { serviceNamed } from '../../../model/services/find.ts';
import type { Service } from '../../../model/services/read.ts';
import { alwaysRestarts } from '../../../reconcile/containers/restart-policy.ts';
import { groupsToWrite } from '../../change/spec-rows.ts';
import type { Step } from '../../guards/change.ts';
import { keyOf } from '../objects/new-files.ts';

/** A job keeps the versions of its files, unless it runs again for another reason. `complete` turns a specification into what is stored. */
export function settleJobFiles<T extends Step>(
  state: State,
  command: Deploy,
  given: ServiceSpec,
  complete: (spec: ServiceSpec) => T,
): T {
  if (usesOf(given).length === 0) return complete(given);
  const held = serviceNamed(state, given.Name);
  if (!held) return complete(forFirstRun(state, command, given));
  if (keepsFiles(state, held)) {
    const kept = complete(withHeldFiles(state, command, held, given));
    if (!makesVersion(groupsToWrite(state, held.id, kept.spec))) return kept;
  }
  return complete(forNextRun(state, held, given));
}

/** `shoal run`, a clone and a restore copy a job's specification, which names the versions of its last run. */
function forFirstRun(state: State, { exact }: Deploy, spec: ServiceSpec): ServiceSpec {
  const original = serviceNamed(state, spec.Labels?.[ONE_OFF_LABEL] ?? '');
  if (original) return forNextRun(state, original, spec);
  return exact && !alwaysRestarts(spec) ? withSetFiles(state, spec, [...state.services.values()]) : spec;
}

function withHeldFiles(
  state: State,
  { files = [], edit }: Deploy,
  held: Service,
  spec: ServiceSpec,
): ServiceSpec {
  return withVersions(spec, (use) => {
    const before = usesOf(held.spec).find((one) => keyOf(one) === keyOf(use));
    if (!before) return use.id;
    const sent = files.find((file) => keyOf(file) === keyOf(use));
    // An edit names another version only for a file that `docker stack deploy` has sent ahead, or in a rollback.
    const isSet = !sent && !edit && readVersion(state.table, use.id)?.stack === null;
    return isSet || hasContent(state, before.id, sent ?? readContent(state, use.id)) ? before.id : use.id;
  });
}
