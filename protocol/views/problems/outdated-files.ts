/** A project path has changed since the last deploy, and a task cannot see that (rule D6). */

import { runningClaims } from '../../auction/slots/slots.ts';
import type { State } from '../../base/state.ts';
import { shortList } from '../../base/text/few-of.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { fixWithoutCommand } from '../../base/words/fixes.ts';
import { hostName, isOnlyMember } from '../../membership/verdict/view.ts';
import { fileUses } from '../../model/files/uses.ts';
import type { Service } from '../../model/services/read.ts';
import { changedProjectPaths } from '../../reconcile/containers/project-paths.ts';
import type { ServiceReport } from '../queries/services.ts';
import type { ProblemCheck } from './finding.ts';

/**
 * Returns `PATH on HOST` for each changed project path that tasks do not see. `areMounted` chooses between
 * the paths that the last deploy mounted and those that it copied.
 */
export function unseenProjectChanges(state: State, service: Service, areMounted: boolean): string[] {
  const changed = changedProjectPaths(state, service).filter(({ isMounted }) => isMounted === areMounted);
  const unseen = changed.filter(({ host, version, isSeen }) => {
    if (!isSeen) return true;
    const claims = runningClaims(state, service);
    if (!service.schedule) return claims.some(({ row, body }) => row.origin !== host && !body.finished);
    // The next run counts, since a scheduled job has no container most of the time.
    const isLive = areMounted && fileUses(service.spec).some(({ id }) => id === version);
    return !isLive || !isOnlyMember(state);
  });
  return unseen.map(({ path, host }) => `${path} on ${hostName(state, host)}`);
}

export const outdatedMountsProblem: ProblemCheck<ServiceReport> = (state, { service }) => {
  const paths = unseenProjectChanges(state, service, true);
  if (paths.length === 0) return null;
  const up = shoalCommand('compose', '-p', service.stack ?? '', 'up', '-d');
  return {
    kind: 'outdated-files',
    severity: 'warning',
    text: `${service.name} does not see the changes to ${shortList(paths)}`,
    cause: 'a task has the copy of a deploy, or a file that was replaced since',
    done: null,
    fixes: [fixWithoutCommand(`run \`${up}\` in the project's folder`)],
    command: shoalCommand('ps', service.name),
  };
};
