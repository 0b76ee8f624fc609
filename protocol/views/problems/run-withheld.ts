/** A scheduled run does not start, since most hosts are out of reach and may have made it (rule J12). */

import { shortList } from '../../base/text/few-of.ts';
import { shoalCommand } from '../../base/text/shell-word.ts';
import { isoText } from '../../base/time.ts';
import { fixWithoutCommand } from '../../base/words/fixes.ts';
import { sortedNames } from '../../membership/verdict/view.ts';
import { withheldTick } from '../../model/schedules/due.ts';
import { unheardHosts } from '../../model/schedules/minority.ts';
import { whyTickIsWithheld } from '../queries/jobs.ts';
import type { ServiceReport } from '../queries/services.ts';
import type { ProblemCheck } from './finding.ts';

export const jobRunWithheldProblem: ProblemCheck<ServiceReport> = (state, { service }) => {
  const at = withheldTick(state, service);
  if (at === undefined) return null;
  const unheard = shortList(sortedNames(state, unheardHosts(state)));
  return {
    kind: 'job-failed',
    severity: 'warning',
    text: `the job ${service.name} has not started its run of ${isoText(at)}`,
    cause: whyTickIsWithheld(state),
    done: 'shoal starts one run when half of the hosts are back, unless another host has made it',
    fixes: [
      fixWithoutCommand(`bring back ${unheard}, or run \`shoal host rm\` for those that are gone for good`),
      {
        command: shoalCommand('job', 'run', service.name),
        does: 'runs the job now, even if the other hosts have run it too',
        loses: null,
      },
    ],
    command: shoalCommand('host', 'ls'),
  };
};
