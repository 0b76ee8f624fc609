/** A member runs an older release (rule K6). */

import type { HostId } from '../../base/identity.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { fixWithoutCommand } from '../../base/words/fixes.ts';
import { runsOlderRelease } from '../../membership/verdict/level.ts';
import { hostArgument, hostName, hostState } from '../../membership/verdict/view.ts';
import type { ProblemCheck } from './finding.ts';

export const hostTooOldProblem: ProblemCheck<HostId> = (state, host) => {
  if (!runsOlderRelease(state, host)) return null;
  const word = hostArgument(state, host);
  const isFailed = hostState(state, host) === 'failed';
  const upgrade = { command: shoalCommand('host', 'upgrade', word), does: 'upgrades its agent', loses: null };
  return {
    kind: 'host-too-old',
    severity: 'warning',
    text: `${hostName(state, host)} runs an older release than ${hostName(state, state.self)}`,
    cause: null,
    done: 'the mesh serves and heals, but upgraded hosts refuse deploys and new settings',
    fixes: isFailed
      ? [
          fixWithoutCommand(
            `start it and upgrade it, or remove it with \`${shoalCommand('host', 'rm', word)}\``,
          ),
        ]
      : [upgrade],
    command: upgrade.command,
  };
};
