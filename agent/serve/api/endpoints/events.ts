/** Streams the events of the mesh as lines of JSON. */

import type { ServerResponse } from 'node:http';
import type { Failure } from '../../../../protocol/base/contract/errors.ts';
import { restrictedUser } from '../../../../protocol/base/formats/rights.ts';
import type { MeshEvent } from '../../../../protocol/membership/verdict/mesh-event.ts';
import { hostName } from '../../../../protocol/membership/verdict/view.ts';
import { findHost, findService, findStack, isFailure } from '../../../../protocol/model/services/find.ts';
import { ApiError } from '../../../base/api-error.ts';
import { MAX_TIMER_MS } from '../../../base/waiting.ts';
import { type EventsContext, gatherMeshEvents } from '../../../features/gather/events.ts';
import { type ApiRequest, memberOf, readState } from '../../requests/handler.ts';
import { openJsonLines } from '../../requests/lines.ts';
import { eventForUser } from '../../requests/other-stacks.ts';
import { wholeNumberParam } from '../../requests/query.ts';

type Test = (event: MeshEvent) => boolean;

export async function streamMeshEvents(
  request: ApiRequest<EventsContext>,
  response: ServerResponse,
): Promise<void> {
  const member = memberOf(request);
  const { query } = request;
  const isFollowing = query.get('follow') === 'true';
  const untilMs = wholeNumberParam(query, 'untilMs') ?? Number.POSITIVE_INFINITY;
  const userTest: Test = ({ user }) => !query.has('user') || user === query.get('user');
  const tests = [serviceTest(request, member), hostTest(request, member), userTest];
  const options = {
    follow: isFollowing,
    sinceMs: wholeNumberParam(query, 'sinceMs') ?? (isFollowing ? Date.now() : 0),
    untilMs,
    matches: (event: MeshEvent) => tests.every((test) => test(event)),
  };
  const lines = openJsonLines(response);
  const over = new AbortController();
  const leftMs = untilMs - Date.now();
  const timer = leftMs < MAX_TIMER_MS ? setTimeout(() => over.abort(), Math.max(0, leftMs)) : undefined;
  const signal = isFollowing ? AbortSignal.any([lines.gone, over.signal]) : lines.gone;
  const user = restrictedUser(request.caller.user);
  await gatherMeshEvents(member, options, signal, (line) =>
    lines.write(user && 'id' in line ? member.loop.read((state) => eventForUser(state, user, line)) : line),
  );
  clearTimeout(timer);
  lines.end();
}

function serviceTest(request: ApiRequest, member: EventsContext): Test {
  const name = request.query.get('service');
  if (name === null) return () => true;
  const found = readState(request, (state) => findService(state, name));
  if (!isFailure(found)) return ({ serviceId }) => serviceId === found.id;
  const stack = name.replace(/^stack:/, '');
  // Events do not name their stack. For a removed service, the prefix of its name gives the stack.
  const isOfStack: Test = ({ service, serviceId }) =>
    readState(request, ({ services }) => {
      const held = services.get(serviceId ?? '');
      return held ? held.stack === stack : service?.startsWith(`${stack}_`) === true;
    });
  if (!isFailure(readState(request, (state) => findStack(state, stack)))) return isOfStack;
  return pastOr(
    member,
    found,
    (event) => [event.service, event.serviceId].includes(name) || isOfStack(event),
  );
}

function hostTest(request: ApiRequest, member: EventsContext): Test {
  const name = request.query.get('host');
  if (name === null) return () => true;
  const found = readState(request, (state) => findHost(state, name));
  if (isFailure(found)) return pastOr(member, found, ({ host, hostId }) => host === name || hostId === name);
  const known = readState(request, (state) => hostName(state, found));
  return ({ hostId, from }) => hostId === found || from === known;
}

/** Accepts the name of a removed service or host as a filter, as long as this host still has its events. */
function pastOr(member: EventsContext, miss: Failure, test: Test): Test {
  if (member.events.since(0).some(test)) return test;
  throw new ApiError(miss.code, miss.message);
}
