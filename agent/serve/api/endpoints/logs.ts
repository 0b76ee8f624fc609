/** Streams the logs of services, stacks and hosts as lines of JSON, and finds the end of a failed one. */

import type { ServerResponse } from 'node:http';
import type { Failure } from '../../../../protocol/base/contract/errors.ts';
import type { User } from '../../../../protocol/base/contract/rights.ts';
import { isStackOfUser, restrictedUser } from '../../../../protocol/base/formats/rights.ts';
import type { State } from '../../../../protocol/base/state.ts';
import { refuseStackAccess } from '../../../../protocol/control/users/host-access.ts';
import { findHost, findService, isFailure } from '../../../../protocol/model/services/find.ts';
import { askFailedOutput, type FailedOutputContext } from '../../../features/gather/failed-output.ts';
import { readSelectedLogs } from '../../../features/gather/follow-several.ts';
import type { LogsContext } from '../../../features/gather/log-reader.ts';
import { selectTasks, type TaskSelection } from '../../../features/gather/targets.ts';
import { orFail } from '../../../features/inputs/or-fail.ts';
import { type ApiRequest, memberOf } from '../../requests/handler.ts';
import { openJsonLines } from '../../requests/lines.ts';
import { wholeNumberParam } from '../../requests/query.ts';

export async function streamLogs(request: ApiRequest<LogsContext>, response: ServerResponse): Promise<void> {
  const member = memberOf(request);
  const { query, params } = request;
  const find = () =>
    ofUser(
      restrictedUser(request.caller.user),
      member.loop.read((state) => chosenOn(state, params['service'] ?? '', query.get('host'))),
    );
  const options = {
    follow: query.get('follow') === 'true',
    untilEnd: query.get('untilEnd') === 'true',
    previous: query.get('previous') === 'true',
    latest: query.get('latest') === 'true',
    masked: query.get('masked') === 'true',
    run: query.get('run') ?? undefined,
    tail: wholeNumberParam(query, 'tail'),
    sinceMs: wholeNumberParam(query, 'sinceMs'),
  };
  orFail(find());
  const lines = openJsonLines(response);
  const findAgain = (): TaskSelection[] | null => {
    const chosen = find();
    return isFailure(chosen) ? null : chosen;
  };
  await readSelectedLogs(member, findAgain, options, lines.gone, lines.write);
  lines.end();
}

export async function readFailedOutput(request: ApiRequest<FailedOutputContext>) {
  const member = memberOf(request);
  const { query, params, caller } = request;
  const { id, stack } = orFail(member.loop.read((state) => findService(state, params['service'] ?? '')));
  const user = restrictedUser(caller.user);
  if (user) orFail(refuseStackAccess(user, stack));
  const ofUpdate = query.get('ofUpdate') === 'true';
  const withinMs = wholeNumberParam(query, 'withinMs');
  return { data: await askFailedOutput(member, { service: id, ofUpdate, withinMs }) };
}

/** Finds the tasks that the names mean; with `host`, only those on that host. */
function chosenOn(state: State, names: string, host: string | null): TaskSelection[] | Failure {
  const chosen = selectTasks(state, names);
  if (isFailure(chosen) || host === null) return chosen;
  const only = findHost(state, host);
  if (isFailure(only)) return only;
  return chosen.flatMap((one) =>
    one.hostId === null || one.hostId === only ? { ...one, hostId: only } : [],
  );
}

/**
 * Limits the selection to the user's stacks: naming a whole host gives only those tasks. Each search is
 * checked again, since a name may come to mean another service.
 */
function ofUser(user: User | undefined, chosen: TaskSelection[] | Failure): TaskSelection[] | Failure {
  if (!user || isFailure(chosen)) return chosen;
  const own = chosen.filter(({ service }) => isStackOfUser(user, service.stack));
  const other = chosen.find((one) => !own.includes(one) && (one.hostId === null || own.length === 0));
  return (other && refuseStackAccess(user, other.service.stack)) ?? own;
}
