/** The endpoint that tells what the loss or the drain of hosts would do. */
import { z } from 'zod';
import { whatIfScenarios } from '../../../../protocol/control/whatif/answer.ts';
import { askWhatIf, type WhatIfContext } from '../../../data/standby/whatif.ts';
import { validateBody } from '../../../features/inputs/body.ts';
import { orFail } from '../../../features/inputs/or-fail.ts';
import { type ApiHandlers, memberOf, readState } from '../../requests/handler.ts';

const hostNames = z.array(z.string().min(1).max(253)).max(1_000).optional();
const whatIfBody = z.strictObject({ lose: hostNames, drain: hostNames });

export const whatIfEndpoints = {
  'POST /whatif': async (request) => {
    const { lose = [], drain = [] } = validateBody(whatIfBody, request.body ?? {});
    const questions = orFail(readState(request, (state) => whatIfScenarios(state, lose, drain)));
    return { data: await askWhatIf(memberOf(request), questions) };
  },
} satisfies Partial<ApiHandlers<WhatIfContext>>;
