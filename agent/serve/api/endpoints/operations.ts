/** Endpoints that list, follow and cancel the operations of this agent. */
import type { ServerResponse } from 'node:http';
import type { Operations } from '../../../between/operations/registry.ts';
import { type Handlers, memberOf, type Request } from '../../requests/handler.ts';
import { openLines } from '../../requests/lines.ts';

type Parts = { operations: Operations };

const idIn = (request: Request): string => request.params['operation'] ?? '';

export const operations = {
  'GET /operations': async (request) => ({ data: memberOf(request).operations.list() }),
  'POST /operations/:operation/cancel': async (request) => ({
    data: memberOf(request).operations.cancel(idIn(request)),
  }),
} satisfies Partial<Handlers<Parts>>;

export async function streamOperation(
  request: Request<Parts>,
  response: ServerResponse,
  id = idIn(request),
): Promise<void> {
  const follow = memberOf(request).operations.follow(id);
  const lines = openLines(response);
  await follow(lines.write, lines.gone);
  lines.end();
}
