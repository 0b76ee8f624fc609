/** The endpoint that tells what the loss or the drain of hosts would do. */
import { z } from 'zod';
import { questionsOf } from '../../../../protocol/control/whatif/answer.ts';
import { askWhatIf, type Supposing } from '../../../data/standby/whatif.ts';
import { readBody } from '../../../features/inputs/body.ts';
import { orFail } from '../../../features/inputs/or-fail.ts';
import { type Handlers, memberOf, read } from '../../requests/handler.ts';

const hostNames = z.array(z.string().min(1).max(253)).max(1_000).optional();
const whatIfBody = z.strictObject({ lose: hostNames, drain: hostNames });

export const whatif = {
  'POST /whatif': async (request) => {
    const { lose = [], drain = [] } = readBody(whatIfBody, request.body ?? {});
    const questions = orFail(read(request, (state) => questionsOf(state, lose, drain)));
    return { data: await askWhatIf(memberOf(request), questions) };
  },
} satisfies Partial<Handlers<Supposing>>;
