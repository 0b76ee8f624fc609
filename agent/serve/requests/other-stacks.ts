/**
 * Keeps the settings and output of other stacks from a limited user (rule A15). A text passes only if it
 * belongs to one of the user's stacks, or if a list here allows it. So a new key or route is hidden.
 */

import type { ApiRoutes, EventInfo } from '../../../protocol/base/contract/api.ts';
import type { Caller, User } from '../../../protocol/base/contract/rights.ts';
import { API_ROUTES } from '../../../protocol/base/contract/routes.ts';
import type { ServiceSpec } from '../../../protocol/base/contract/spec.ts';
import { EVENT_KINDS, type EventKind } from '../../../protocol/base/event-kinds.ts';
import { REDACTED_TEXT } from '../../../protocol/base/formats/passwords.ts';
import { isStackOfUser, restrictedUser } from '../../../protocol/base/formats/rights.ts';
import type { State } from '../../../protocol/base/state.ts';
import { isFailure, serviceNamed } from '../../../protocol/model/services/find.ts';
import type { Service } from '../../../protocol/model/services/read.ts';
import { servicesUsingVolume } from '../../../protocol/model/volumes/of-slot.ts';
import { domainsOf } from '../../../protocol/network/domains/routes.ts';
import { findServiceOrSlot } from '../../features/gather/containers.ts';
import type { ApiRequest } from './handler.ts';

/** These routes tell of the mesh, and of a stack only its names and numbers. */
const MESH_ROUTES = new Set<keyof ApiRoutes>([
  ...(['GET /ping', 'GET /leave', 'GET /hosts', 'GET /hosts/:host', 'GET /invites'] as const),
  ...(['GET /users', 'GET /grants', 'GET /access', 'GET /notify', 'GET /files/:kind'] as const),
  ...(['GET /networks', 'GET /networks/encryption', 'GET /network', 'GET /dns', 'GET /dns/:name'] as const),
  ...(['GET /domain-settings', 'GET /zones', 'GET /entry', 'GET /usage', 'GET /history'] as const),
  ...(['GET /images', 'POST /images/fit', 'GET /targets/:names', 'GET /stopping/:id'] as const),
]);

const keysOf = (...lines: string[]): Set<string> => new Set(lines.join(' ').split(' '));

/** So does all that lies below these keys, in any answer. */
const MESH_KEYS = keysOf('freshness hosts risks loads files');

/** The texts of another stack that every user sees: names, images, ports, states and times. */
const SHOWN_KEYS = keysOf(
  'id key gone name stack service serviceId services usedBy slot task container containerId cloneOf conflict',
  'host hostId holder by from mayRunOn checkedBy orderedBy networks volumes domains addresses of lose drain',
  'image digest builtId release ports address path access condition schedule timezone causedBy filter entry',
  'type kind mode state stage health severity weight update verdict result lastResult outcome stopped order',
  'failover actions at since until next nextRun createdAt updatedAt startedAt endedAt scheduledAt checkedAt',
  'seenAt takenAt expiresAt endsAt trialEndsAt outOfMemoryAt unusedSince does loses',
  'route level stopsFirst onFailure unnamed title code action',
);

/** The commands of shoal take only names, while those of other programs may take a setting. */
const isShownText = (key: string, text: string): boolean =>
  text === '' || SHOWN_KEYS.has(key) || (key === 'command' && text.startsWith('shoal '));

const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null;

/** Finds the services that a part of an answer, or the parameters of a request, tell of. */
function servicesOf(state: State, about: Record<string, unknown>): Service[] {
  const { serviceId, service, task, volume, domain, services, routes } = about;
  if (typeof serviceId === 'string') return [state.services.get(serviceId) ?? []].flat();
  if (typeof volume === 'string') return servicesUsingVolume(state, volume);
  if (typeof domain === 'string')
    return domainsOf(state).flatMap(({ name, routes }) =>
      name === domain ? routes.map((one) => one.service) : [],
    );
  const name = service ?? task;
  if (typeof name === 'string') {
    const found = findServiceOrSlot(state, name);
    return isFailure(found) ? [] : [found.service];
  }
  const members = [services, routes].flatMap((list) => (Array.isArray(list) ? list : []));
  return members.flatMap((one) => serviceNamed(state, one.service ?? one.name ?? one) ?? []);
}

/** Undefined: the object does not say whose it is. */
function isOfUser(state: State, user: User, about: Record<string, unknown>): boolean | undefined {
  const { stack, subject } = about;
  if (isObject(subject)) {
    const { type, name } = subject;
    if (type === 'host' || type === 'target') return true;
    if (type === 'backup' || type === 'drill')
      return isOfUser(state, user, { volume: name }) ?? isOfUser(state, user, { stack: name });
    return isOfUser(state, user, { [String(type)]: name });
  }
  if ('isCancellable' in about) return about['user'] === user.name;
  if (typeof stack === 'string') return isStackOfUser(user, stack);
  const services = servicesOf(state, about);
  return services.length === 0 ? undefined : services.every((one) => isStackOfUser(user, one.stack));
}

const outlineOf = ({ Name, Mode, EndpointSpec, TaskTemplate }: ServiceSpec) => ({
  Name,
  Mode,
  EndpointSpec,
  TaskTemplate: { ContainerSpec: { Image: TaskTemplate.ContainerSpec.Image } },
});

function shown(state: State, user: User, key: string, value: unknown, isOwn: boolean): unknown {
  if (MESH_KEYS.has(key)) return value;
  if (typeof value === 'string') return isOwn || isShownText(key, value) ? value : REDACTED_TEXT;
  if (Array.isArray(value)) return value.map((one) => shown(state, user, key, one, isOwn));
  if (!isObject(value)) return value;
  if (key === 'spec') return isOwn ? value : outlineOf(value as ServiceSpec);
  if (value['type'] === 'host' && 'object' in value) return value;
  const isOwnInside = isOfUser(state, user, value) ?? isOwn;
  // A problem's `text` only names what is wrong, and the `to` of a task is a host.
  const isName = (inner: string): boolean =>
    inner === 'text' ? 'severity' in value : inner === 'to' && 'task' in value;
  return Object.fromEntries(
    Object.entries(value).map(([inner, one]) => [
      inner,
      shown(state, user, inner, one, isOwnInside || isName(inner)),
    ]),
  );
}

/** That includes the services without a stack, and those that are gone. */
const hasAllStacks = ({ stacks }: User): boolean => stacks.includes('*');

type Asked = Pick<ApiRequest, 'host' | 'params'> & { caller: Caller };

/** Returns an answer, or a line of a stream, as its caller may see it. */
export function withoutOtherStacks(
  route: keyof ApiRoutes,
  { host, caller, params }: Asked,
  answer: unknown,
): unknown {
  const user = restrictedUser(caller.user);
  if (!user || hasAllStacks(user) || !host.member) return answer;
  // A route with a scope has refused the request unless it is about the user's own stack.
  if (MESH_ROUTES.has(route) || 'scope' in API_ROUTES[route]) return answer;
  const about = route.startsWith('GET /visits/') ? { domain: params['name'] } : params;
  return host.member.loop.read((state) =>
    shown(state, user, '', answer, isOfUser(state, user, about) ?? false),
  );
}

/** The cause of an event may quote output. Nothing says any more whose a removed service was. */
export function eventForUser(state: State, user: User, event: EventInfo): EventInfo {
  const isOwn =
    event.service === null || isStackOfUser(user, state.services.get(event.serviceId ?? '')?.stack);
  if (isOwn || hasAllStacks(user) || event.cause === null) return event;
  const words = Object.hasOwn(EVENT_KINDS, event.kind) ? EVENT_KINDS[event.kind as EventKind].words : null;
  return { ...event, cause: null, text: words?.(event) ?? event.kind };
}
