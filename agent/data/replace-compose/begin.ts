/** The operation that replaces a Compose project. The agent of the project's host does the work, so the loss of this host does no harm. */
import type { Replacement } from '../../../protocol/base/contract/operations.ts';
import { Unsure } from '../../base/api-error.ts';
import { type Operation, withOutcome } from '../../between/operations/operation.ts';
import type { RouteRequest } from '../../between/operations/own-routes.ts';
import type { Planned } from '../../between/operations/registry.ts';
import { asItIs, stepAt } from '../../between/operations/step.ts';
import { refuseWorker } from '../../features/inputs/worker.ts';
import type { Answer } from '../../loop/core.ts';
import { findProject, hostNames } from './find.ts';
import type { Replacing } from './journal.ts';
import { replaceCompose } from './replace.ts';
import { readRequest } from './request.ts';

export function beginReplaceCompose(
  member: Replacing,
  { body, caller }: RouteRequest,
): Planned<Answer<Replacement>> {
  const { stack } = readRequest(body).deploy;
  refuseWorker(member);
  const run: Operation<Answer<Replacement>> = async (report) => {
    const { host, others } = await findProject(member, stack);
    if (others.length > 0)
      report({ note: `another Compose project ${stack} keeps running on ${hostNames(member, others)}` });
    const here = replaceCompose(member, body, caller);
    const step = { call: 'replaceCompose', body, caller, here, failure: asItIs };
    return stepAt<Answer<Replacement>>(member, host, step, report, member.closing).catch((error) => {
      const rest = `the agent on that host will finish or undo the replacement automatically: \`shoal ps ${stack}\` shows the result`;
      throw error instanceof Unsure || member.closing.aborted ? withOutcome(error, rest) : error;
    });
  };
  return { title: `replace the Compose project ${stack}`, isCancellable: false, run };
}
