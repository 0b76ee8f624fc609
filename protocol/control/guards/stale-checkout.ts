/** Finds a deploy from a checkout that is behind what somebody else has deployed (rule C93). */

import { failure } from '../../base/failures/errors.ts';
import type { State } from '../../base/state.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { fileUses } from '../../model/files/uses.ts';
import { isSameFileContent } from '../../model/objects/files/content.ts';
import { fileVersionsOf } from '../../model/objects/files/versions.ts';
import { isTakenBack, type StackDeploy, stackDeploys } from '../../views/queries/deploys.ts';
import type { Change, ChangeGuard } from './change.ts';
import { changedServiceNames } from './overtaken.ts';

/**
 * Compares the times of commits, not their ancestry: a stale checkout has not fetched the deployed commit,
 * and a shallow one has no ancestors. A revert, a rebase and a squash all make a commit with a new time.
 */
export const staleCheckoutGuard: ChangeGuard = (state, change) => {
  const { stack, shipper } = change;
  if (!stack || shipper?.committedAt === undefined) return [];
  const { user, author, branch, committedAt } = shipper;
  for (const { info, parts } of deploysUndoneBy(state, stack, change)) {
    const { deploy: other, at } = parts[0]?.release ?? {};
    if (other?.committedAt === undefined || (other.user === user && other.author === author)) continue;
    if (branch && other.branch && branch !== other.branch) continue;
    const undoing = `this would undo deploy ${info.number} of \`${shoalCommand('history', stack)}\`, which somebody else has made`;
    // No commit is newer than its deploy, whatever the clock of its author has said.
    if (committedAt < Math.min(other.committedAt, at ?? Infinity))
      return [
        failure('BAD_SPEC', `${undoing} from a newer commit: pull it, and update your variables and secrets`),
      ];
    // With a newer commit, the return of a value may be a revert.
    const secrets = committedAt === other.committedAt ? returningSecrets(state, change) : [];
    if (secrets.length > 0)
      return [
        failure(
          'BAD_SPEC',
          `${undoing}: update your value for ${secrets.join(', ')}, which has been replaced`,
        ),
      ];
  }
  return [];
};

/** Lists the last deploy of each service that the change touches, newest first. */
function deploysUndoneBy(state: State, stack: string, change: Change): StackDeploy[] {
  const deploys = stackDeploys(state, stack).filter((one) => !isTakenBack(one));
  const last = changedServiceNames(change).map((name) =>
    deploys.findLast(({ info }) => info.services.some(({ service }) => service === name)),
  );
  return deploys.filter((one) => last.includes(one)).reverse();
}

/** Lists the secrets that would get a value from before the one that their services have. */
function returningSecrets(state: State, { services, files }: Change): string[] {
  const uses = services.flatMap(({ held }) => (held ? fileUses(held.spec) : []));
  const returning = (files?.contents ?? []).filter((content) => {
    if (content.kind !== 'secret') return false;
    const versions = fileVersionsOf(state.table, content.kind, content.name);
    const used = versions.findIndex(({ id }) => uses.some((use) => use.id === id));
    return used >= 0 && versions.slice(used).findIndex(({ id }) => isSameFileContent(state, id, content)) > 0;
  });
  return returning.map(({ name }) => name);
}
