/**
 * Keeps a user to its stacks on the routes that give the core no command to judge, and records what it does
 * there (rules A6, A7).
 */

import type { ApiRoutes } from '../../../protocol/base/contract/api.ts';
import type { Failure } from '../../../protocol/base/contract/errors.ts';
import { API_ROUTES, type RouteScope } from '../../../protocol/base/contract/routes.ts';
import { restrictedUser } from '../../../protocol/base/formats/rights.ts';
import type { State } from '../../../protocol/base/state.ts';
import { elideMiddle } from '../../../protocol/base/text/shorten.ts';
import { firstRefusal } from '../../../protocol/control/users/asked.ts';
import { refuseServiceAccess, userRefusal } from '../../../protocol/control/users/host-access.ts';
import type { EventDraft } from '../../../protocol/membership/verdict/mesh-event.ts';
import { loadObject as readObject } from '../../../protocol/model/objects/store.ts';
import { composeFileType } from '../../../protocol/model/objects/types/stack-file.ts';
import { findService, findStack, serviceNamed } from '../../../protocol/model/services/find.ts';
import type { Service } from '../../../protocol/model/services/read.ts';
import { findRunningContainer, findServiceOrSlot } from '../../features/gather/containers.ts';
import { orFail } from '../../features/inputs/or-fail.ts';
import { type ApiRequest, readState, runAuthorizedCommand } from '../requests/handler.ts';

/** `verb` completes "may not … SERVICE". */
interface Use {
  services: Service[];
  verb: string;
  event?: EventDraft | undefined;
}

/**
 * Finds the services that a request of each scope uses. The route's handler finds the same ones, since
 * nothing runs in between.
 */
const USES: Partial<Record<RouteScope, (state: State, request: ApiRequest) => Use>> = {
  file(state, { params: { stack = '' }, caller }) {
    const services = orFail(findStack(state, stack));
    const gone = readObject(state, composeFileType, stack)?.services.find((name) =>
      services.every((one) => one.name !== name),
    );
    const user = restrictedUser(caller.user);
    // The removed service may have had root access, and a limited user must not read its settings.
    if (user && gone)
      orFail(
        userRefusal(
          user,
          `read the compose file of ${stack}, which still contains the removed service ${gone}`,
          'deploy it again',
        ),
      );
    return { services, verb: 'read the compose file of' };
  },
  service(state, { params, body }) {
    const name = String(params['service'] ?? Object(body).service);
    // The service of a file need not exist. The core judges its command like any deploy.
    const isOfFile = params['service'] === undefined && Object(body).fromFile !== undefined;
    const found = isOfFile ? serviceNamed(state, name) : orFail(findService(state, name));
    return { services: found ? [found] : [], verb: 'run a one-off command for' };
  },
  task(state, { params: { task = '' } }) {
    const { service, slot } = orFail(findServiceOrSlot(state, task));
    return {
      services: [service],
      verb: 'restart',
      event: slot === null ? undefined : { kind: 'task.restarted', task: `${service.name}.${slot}` },
    };
  },
  port(state, { body }) {
    const { serviceId } = orFail(findRunningContainer(state, String(Object(body).target)));
    return { services: [orFail(findService(state, serviceId))], verb: 'forward a port of' };
  },
  container(state, { body }) {
    const { target, action } = Object(body);
    const { task, hostId: host, serviceId } = orFail(findRunningContainer(state, String(target)));
    const event: EventDraft =
      action === undefined
        ? { kind: 'task.exec', task, host }
        : { kind: 'task.copied', task, host, detail: action === 'write' ? 'to' : 'from' };
    return {
      services: [orFail(findService(state, serviceId))],
      verb: 'enter',
      event: action === 'look' ? undefined : event,
    };
  },
};

/** A host that cannot write refuses the event, and must serve the request all the same. */
const record = (request: Pick<ApiRequest, 'host' | 'caller'>, event: EventDraft): void =>
  void (
    request.host.member &&
    runAuthorizedCommand(request, { command: 'recordRequest', event }).catch(() => undefined)
  );

const REPEAT_MS = 600_000;
const recentlyRecorded = new Set<string>();

/** Leaves out a caller's repeats of an event for a while, since they would push all other events out. */
export function recordEventOnce(request: Pick<ApiRequest, 'host' | 'caller'>, event: EventDraft): void {
  const { user, name } = request.caller;
  const key = JSON.stringify([user ? { user: user.name } : name, event]);
  if (recentlyRecorded.has(key)) return;
  recentlyRecorded.add(key);
  setTimeout(() => recentlyRecorded.delete(key), REPEAT_MS).unref();
  record(request, event);
}

/** Throws ApiError. */
export function enforceUserScope(route: keyof ApiRoutes, request: ApiRequest): void {
  const row = API_ROUTES[route];
  if (!request.caller.user || !('scope' in row)) return;
  const user = restrictedUser(request.caller.user);
  const use = readState(request, (state) => USES[row.scope]?.(state, request));
  if (!use) return;
  const { services, verb, event } = use;
  if (user)
    orFail(
      readState(request, (state) =>
        firstRefusal(services, (one) => refuseServiceAccess(state, user, one, verb)),
      ),
    );
  if (event && !('isPlan' in row))
    record(request, { ...event, service: services[0]?.name ?? null, serviceId: services[0]?.id ?? null });
}

const REFUSALS = { most: 10, withinMs: 60_000 };
/** When each user was last refused. Otherwise a loop would push all other events out. */
const refusedAt = new Map<string, number[]>();

export function recordDeniedRequest(
  request: Pick<ApiRequest, 'host' | 'caller'>,
  what: string,
  { code, message }: Failure,
): void {
  const name = request.caller.user?.name;
  if (name === undefined || code !== 'NOT_ALLOWED') return;
  const recent = (refusedAt.get(name) ?? []).filter((at) => performance.now() - at < REFUSALS.withinMs);
  if (recent.length >= REFUSALS.most) return;
  refusedAt.set(name, [...recent, performance.now()]);
  record(request, {
    kind: 'request.refused',
    host: null,
    detail: elideMiddle(what, 100),
    cause: elideMiddle(message, 300),
  });
}
