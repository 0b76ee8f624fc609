/** Endpoints for the overall status of the mesh or a stack, and for its risks. */

import { z } from 'zod';
import { findStack } from '../../../../protocol/model/services/find.ts';
import { overallStatus } from '../../../../protocol/views/overview/status.ts';
import { validateBody } from '../../../features/inputs/body.ts';
import { orFail } from '../../../features/inputs/or-fail.ts';
import { type ApiHandlers, readState, runAuthorizedCommand } from '../../requests/handler.ts';

const name = z.string().min(1).max(600);
const dismissBody = z.strictObject({ name, stack: name.optional(), isDismissed: z.boolean() });

export const statusEndpoints = {
  'GET /status': async (request) => ({
    data: readState(request, (state) => {
      const stack = request.query.get('stack') ?? undefined;
      if (stack !== undefined) orFail(findStack(state, stack));
      return overallStatus(state, stack);
    }),
  }),
  'POST /status/dismiss': (request) =>
    runAuthorizedCommand(request, { command: 'dismiss', ...validateBody(dismissBody, request.body) }),
} satisfies Partial<ApiHandlers>;
