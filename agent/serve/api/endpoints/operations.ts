/** Endpoints that list, follow and cancel the operations of this agent. */
import type { ServerResponse } from 'node:http';
import type { OperationRegistry } from '../../../between/operations/registry.ts';
import { type ApiHandlers, type ApiRequest, memberOf } from '../../requests/handler.ts';
import { openJsonLines } from '../../requests/lines.ts';

type Parts = { operations: OperationRegistry };

const idIn = (request: ApiRequest): string => request.params['operation'] ?? '';

export const operationEndpoints = {
  'GET /operations': async (request) => ({ data: memberOf(request).operations.list() }),
  'POST /operations/:operation/cancel': async (request) => ({
    data: memberOf(request).operations.cancel(idIn(request)),
  }),
} satisfies Partial<ApiHandlers<Parts>>;

export async function streamOperation(
  request: ApiRequest<Parts>,
  response: ServerResponse,
  id = idIn(request),
): Promise<void> {
  const follow = memberOf(request).operations.follow(id);
  const lines = openJsonLines(response);
  await follow(lines.write, lines.gone);
  lines.end();
}
