/** Refuses a drain or a departure that takes a service down or leaves data behind, unless it is confirmed. */

import type { Finding } from '../../../../protocol/base/contract/findings.ts';
import type { WhatIfCase } from '../../../../protocol/base/contract/whatif.ts';
import { CONFIRM_ALL, refuseUnconfirmed } from '../../../../protocol/base/failures/consent.ts';
import type { HostId } from '../../../../protocol/base/identity.ts';
import type { State } from '../../../../protocol/base/state.ts';
import { drainQuestions, leaveQuestions } from '../../../../protocol/control/commands/hosts/questions.ts';
import { isDrained } from '../../../../protocol/membership/verdict/view.ts';
import { askWhatIf, type WhatIfContext } from '../../../data/standby/whatif.ts';
import { orFail } from '../../../features/inputs/or-fail.ts';
import { type ApiRequest, memberOf, readState } from '../../requests/handler.ts';
import { confirmationIn } from '../../requests/query.ts';

type Request = ApiRequest<WhatIfContext>;

async function requireConsent(
  request: Request,
  host: HostId,
  questionsOf: (state: State, drained: WhatIfCase) => Finding[],
): Promise<void> {
  const { confirm } = confirmationIn(request.query);
  if (confirm === CONFIRM_ALL) return;
  const { cases } = await askWhatIf(memberOf(request), [{ lose: [], drain: [host] }], { isForAlert: true });
  const questions = readState(request, (state) => cases.flatMap((one) => questionsOf(state, one)));
  orFail(refuseUnconfirmed(questions, confirm));
}

export async function requireDrainConsent(request: Request, host: HostId, withData = false): Promise<void> {
  if (readState(request, (state) => isDrained(state, host))) return;
  await requireConsent(request, host, (state, drained) => drainQuestions(state, host, drained, withData));
}

export function requireLeaveConsent(request: Request, offline: string[]): Promise<void> {
  const self = readState(request, (state) => state.self);
  return requireConsent(request, self, (state, drained) => leaveQuestions(state, drained, offline));
}
