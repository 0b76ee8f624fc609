/**
 * The operation that replaces a Compose project. The agent of the project's host does the work, so the loss
 * of this host does no harm.
 */

import type { ReplaceComposeResult } from '../../../protocol/base/contract/operations.ts';
import type { DeployOptions } from '../../../protocol/base/contract/results.ts';
import { shoalCommand } from '../../../protocol/base/text/shell-word.ts';
import { OutcomeUnknown } from '../../base/api-error.ts';
import { appendToError, type Operation } from '../../between/operations/operation.ts';
import type { RouteRequest } from '../../between/operations/own-routes.ts';
import type { PlannedOperation } from '../../between/operations/registry.ts';
import { keepOriginalError, runStepOnHost } from '../../between/operations/step.ts';
import { refuseOnWorker } from '../../features/inputs/worker.ts';
import type { ApiAnswer } from '../../loop/core.ts';
import { findComposeProject, hostNamesText } from './find.ts';
import type { ComposeReplaceContext } from './journal.ts';
import { replaceCompose } from './replace.ts';
import { readComposeReplaceRequest } from './request.ts';

export function beginReplaceCompose(
  member: ComposeReplaceContext,
  { body: given, caller }: RouteRequest,
  shipment: DeployOptions,
): PlannedOperation<ApiAnswer<ReplaceComposeResult>> {
  const { stack } = readComposeReplaceRequest(given).deploy;
  // Only the body reaches the project's host.
  const body = { ...Object(given), ...shipment };
  refuseOnWorker(member);
  const run: Operation<ApiAnswer<ReplaceComposeResult>> = async (report) => {
    const { host, others } = await findComposeProject(member, stack);
    if (others.length > 0)
      report({ note: `another Compose project ${stack} keeps running on ${hostNamesText(member, others)}` });
    const here = replaceCompose(member, body, caller);
    const step = { call: 'replaceCompose', body, caller, here, failure: keepOriginalError };
    return runStepOnHost<ApiAnswer<ReplaceComposeResult>>(member, host, step, report, member.closing).catch(
      (error) => {
        const rest = `the agent on that host will finish or undo the replacement automatically: \`${shoalCommand('ps', stack)}\` shows the result`;
        throw error instanceof OutcomeUnknown || member.closing.aborted ? appendToError(error, rest) : error;
      },
    );
  };
  return { title: `replace the Compose project ${stack}`, isCancellable: false, run };
}
