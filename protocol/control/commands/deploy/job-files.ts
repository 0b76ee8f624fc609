/**
 * Keeps a deploy from running a job again for a config or secret whose content the job already had, or that a
 * command has set (rule D11).
 */

import { jobKeepsOldConfigs, specForNextRun, withCurrentConfigs } from '../../../auction/jobs/job-files.ts';
import type { ServiceSpec } from '../../../base/contract/spec.ts';
import { ONE_OFF_LABEL } from '../../../base/formats/labels.ts';
import type { DeployCommand } from '../../../base/input.ts';
import type { State } from '../../../base/state.ts';
import { groupsChangeGeneration } from '../../../base/wait/standing.ts';
import { fileUses, withFileVersions } from '../../../model/files/uses.ts';
import { isSameFileContent, readFileContent } from '../../../model/objects/files/content.ts';
import { readFileVersion } from '../../../model/objects/files/versions.ts';
import { serviceNamed } from '../../../model/services/find.ts';
import type { Service } from '../../../model/services/read.ts';
import { alwaysRestarts } from '../../../reconcile/containers/restart-policy.ts';
import { groupsToWrite } from '../../change/spec-rows.ts';
import type { ChangeStep } from '../../guards/change.ts';
import { fileKey } from '../objects/new-files.ts';

/**
 * A job keeps the versions of its files, unless it runs again for another reason. `complete` turns a
 * specification into what is stored.
 */
export function chooseJobConfigVersions<T extends ChangeStep>(
  state: State,
  command: DeployCommand,
  given: ServiceSpec,
  complete: (spec: ServiceSpec) => T,
): T {
  if (fileUses(given).length === 0) return complete(given);
  const held = serviceNamed(state, given.Name);
  if (!held) return complete(forFirstRun(state, command, given));
  if (jobKeepsOldConfigs(state, held)) {
    const kept = complete(withHeldFiles(state, command, held, given));
    if (!groupsChangeGeneration(groupsToWrite(state, held.id, kept.spec))) return kept;
  }
  return complete(specForNextRun(state, held, given));
}

/**
 * `shoal run`, a clone and a restore copy a job's specification, which names the versions of its last run.
 */
function forFirstRun(state: State, { exact }: DeployCommand, spec: ServiceSpec): ServiceSpec {
  const original = serviceNamed(state, spec.Labels?.[ONE_OFF_LABEL] ?? '');
  if (original) return specForNextRun(state, original, spec);
  return exact && !alwaysRestarts(spec)
    ? withCurrentConfigs(state, spec, [...state.services.values()])
    : spec;
}

function withHeldFiles(
  state: State,
  { files = [], edit }: DeployCommand,
  held: Service,
  spec: ServiceSpec,
): ServiceSpec {
  return withFileVersions(spec, (use) => {
    const before = fileUses(held.spec).find((one) => fileKey(one) === fileKey(use));
    if (!before) return use.id;
    const sent = files.find((file) => fileKey(file) === fileKey(use));
    // An edit names another version only for a file that `docker stack deploy` has sent ahead, or in a
    // rollback.
    const isSet = !sent && !edit && readFileVersion(state.table, use.id)?.stack === null;
    return isSet || isSameFileContent(state, before.id, sent ?? readFileContent(state, use.id))
      ? before.id
      : use.id;
  });
}
