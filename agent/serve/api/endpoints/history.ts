/** Answers with the past usage of hosts and services. */
import { findHost, findService, isFailure } from '../../../../protocol/model/services/find.ts';
import { ApiError } from '../../../base/api-error.ts';
import { gatherUsageHistory, type UsageHistoryContext } from '../../../features/gather/history.ts';
import { chooseUsageRange, MAX_USAGE_POINTS } from '../../../features/history/range.ts';
import { orFail } from '../../../features/inputs/or-fail.ts';
import { type ApiHandlers, type ApiRequest, memberOf, readState } from '../../requests/handler.ts';
import { wholeNumberParam } from '../../requests/query.ts';

const HOUR_MS = 3_600_000;
/** The client's clock may be this far ahead. */
const AHEAD_MS = 60_000;
const POINTS_OF_ONE = { usual: 300, most: MAX_USAGE_POINTS };
const POINTS_OF_ALL = { usual: 60, most: 100 };

export const usageHistoryEndpoints = {
  'GET /history': async (request) => {
    const member = memberOf(request);
    const [name, hostName] = [request.query.get('service'), request.query.get('host')];
    const range = rangeIn(request, name === null && hostName === null ? POINTS_OF_ALL : POINTS_OF_ONE);
    const host =
      hostName === null ? undefined : orFail(readState(request, (state) => findHost(state, hostName)));
    const found = name === null ? undefined : readState(request, (state) => findService(state, name));
    const service = isFailure(found) ? (name ?? '').slice(0, 200) : found?.name;
    const data = await gatherUsageHistory(member, range, { service, host });
    // A removed service is found by its full name, as long as a host has its figures.
    if (data.services.length === 0) orFail(found);
    return { data };
  },
} satisfies Partial<ApiHandlers<UsageHistoryContext>>;

function rangeIn({ query }: ApiRequest, { usual, most }: typeof POINTS_OF_ALL) {
  const now = Date.now();
  const points = wholeNumberParam(query, 'points') ?? usual;
  if (points < 1 || points > most) throw new ApiError('BAD_REQUEST', `points=${points}: give 1 to ${most}`);
  const sinceMs = wholeNumberParam(query, 'sinceMs') ?? now - HOUR_MS;
  if (sinceMs > now + AHEAD_MS)
    throw new ApiError('BAD_REQUEST', "the start is in the future by this host's clock: use an earlier time");
  return chooseUsageRange(sinceMs, now, points);
}
