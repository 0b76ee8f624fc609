/** Finds the recorded deploys of a stack's last file (rule C51). */

import type { State } from '../../base/state.ts';
import { otherChangesOf } from '../../base/words/older.ts';
import { loadObject } from '../../model/objects/store.ts';
import { type StoredDeploy, stackDeploysType } from '../../model/objects/types/stack-deploys.ts';

/** Deploying an unchanged file makes these changes after `shoal scale` or `shoal stop`. */
const BY_COMMANDS = ['replicas', 'started'];

const renews = ({ services }: StoredDeploy): boolean => services.some(({ versions }) => versions);

/**
 * True for a deploy that has changed only settings, such as a domain. It comes from a different file,
 * although its containers are the same.
 */
export const deployKeptContainers = (deploy: StoredDeploy): boolean =>
  !renews(deploy) && deploy.services.flatMap(otherChangesOf).some(({ kind }) => !BY_COMMANDS.includes(kind));

/**
 * A deploy that is repeated after a failure touches only the services that have failed, so all tries of the
 * last file count as one.
 */
export const deploysOfLastComposeFile = (state: State, stack: string): StoredDeploy[] =>
  triesIn(loadObject(state, stackDeploysType, stack) ?? []);

function triesIn(deploys: readonly StoredDeploy[]): StoredDeploy[] {
  const alike = deploys.slice(deploys.findLastIndex(({ sum }) => sum !== deploys.at(-1)?.sum) + 1);
  const editAt = alike.findLastIndex(deployKeptContainers);
  return editAt > alike.findLastIndex(renews)
    ? alike.slice(editAt)
    : alike.filter((one) => !deployKeptContainers(one));
}

/**
 * Returns the tries of the last file, after those of the failed files that it was to repair. An earlier
 * rollback ends the series.
 */
export function deploysSinceFailure(deploys: readonly StoredDeploy[]): StoredDeploy[] {
  const tries = triesIn(deploys);
  const [first] = tries;
  if (!first?.isRepair) return tries;
  const before = deploys.slice(0, deploys.indexOf(first));
  const isSettled = before.at(-1)?.undone && !tries.at(-1)?.undone;
  return isSettled ? tries : [...deploysSinceFailure(before), ...tries];
}
