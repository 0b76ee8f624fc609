/** The endpoint that plans the recovery of a stack. */

import { lookForRecovery, type RecoveryContext } from '../../../data/restore/recovery-plan.ts';
import { type ApiHandlers, memberOf } from '../../requests/handler.ts';

export const recoveryEndpoints = {
  'GET /stacks/:stack/recover': async (request) => {
    const stack = request.params['stack'] ?? '';
    return { data: (await lookForRecovery(memberOf(request), stack)).plan };
  },
} satisfies Partial<ApiHandlers<RecoveryContext>>;
