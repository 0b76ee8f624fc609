/** Endpoints that list, follow and cancel operations, on whichever host they have begun. */
import type { ServerResponse } from 'node:http';
import { restrictedUser } from '../../../../protocol/base/formats/rights.ts';
import { userRefusal } from '../../../../protocol/control/users/host-access.ts';
import {
  askOperationsOfOthers,
  cancelOperationCall,
  followOnHost,
  type OperationsContext,
} from '../../../between/operations/mesh.ts';
import { orFail } from '../../../features/inputs/or-fail.ts';
import { refuseOnWorker } from '../../../features/inputs/worker.ts';
import { type ApiHandlers, type ApiRequest, memberOf } from '../../requests/handler.ts';
import { openJsonLines } from '../../requests/lines.ts';

/** Each tab of a console asks several times a second, so requests share the answers of other hosts. */
const SHARED_MS = 500;
const recent = new WeakMap<object, ReturnType<typeof askOperationsOfOthers>>();

const recentOfOthers = (member: OperationsContext) =>
  recent.getOrInsertComputed(member.operations, (key) =>
    askOperationsOfOthers(member).finally(() => setTimeout(() => recent.delete(key), SHARED_MS).unref()),
  );

const idIn = (request: ApiRequest): string => request.params['operation'] ?? '';

const findHere = ({ operations }: OperationsContext, id: string) =>
  operations.list().find((one) => one.id === id);

const findElsewhere = async (member: OperationsContext, id: string) =>
  (await askOperationsOfOthers(member)).find(({ info }) => info.id === id);

export const operationEndpoints = {
  'GET /operations': async (request) => {
    const member = memberOf(request);
    if (request.query.get('all') !== 'true') return { data: member.operations.list() };
    const others = (await recentOfOthers(member)).map(({ info }) => info);
    const all = [...others, ...member.operations.list()];
    return { data: all.sort((a, b) => a.since.localeCompare(b.since)) };
  },
  'POST /operations/:operation/cancel': async (request) => {
    const [member, id] = [memberOf(request), idIn(request)];
    const here = findHere(member, id);
    const there = here ? undefined : await findElsewhere(member, id);
    const info = here ?? there?.info;
    const user = restrictedUser(request.caller.user);
    if (user && info && info.user !== user.name)
      orFail(userRefusal(user, 'cancel the operation of another user'));
    if (!there) return { data: member.operations.cancel(id) };
    await cancelOperationCall.give(member, there.host, { id }, there.info.title);
    return { data: there.info };
  },
} satisfies Partial<ApiHandlers<OperationsContext>>;

export async function streamOperation(
  request: ApiRequest<OperationsContext>,
  response: ServerResponse,
  id = idIn(request),
): Promise<void> {
  const member = memberOf(request);
  const there = findHere(member, id) ? undefined : await findElsewhere(member, id);
  // The other host would refuse too, but only after the status has been sent.
  if (there) refuseOnWorker(member);
  const follow = there ? followOnHost(member, there.host, id) : member.operations.follow(id);
  const lines = openJsonLines(response);
  await follow(lines.write, lines.gone);
  lines.end();
}
