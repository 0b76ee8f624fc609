/** Finds services and hosts by the names that operators type. An error message suggests the nearest name. */

import type { Failure } from '../../base/contract/errors.ts';
import { failure } from '../../base/failures/errors.ts';
import type { State } from '../../base/state.ts';
import { didYouMean } from '../../base/text/nearest.ts';
import { hostName, hostState, knownHosts } from '../../membership/verdict/view.ts';
import { isOneOff } from './parts.ts';
import { type Service, serviceIdOf, shortName } from './read.ts';

export const notFound = (kind: string, name: string, known: Iterable<string>): Failure =>
  failure('NOT_FOUND', `no such ${kind}: ${name}${didYouMean(name, known)}`);

/** All services of a stack. A stack has no row of its own: it is a label that services share. */
export function findStack(state: State, name: string): Service[] | Failure {
  const all = [...state.services.values()];
  const found = all.filter((service) => service.stack === name);
  if (found.length > 0) return found;
  return notFound(
    'stack',
    name,
    all.flatMap(({ stack }) => stack ?? []),
  );
}

/**
 * Finds a service by its full name, its id, its name within the stack if no other stack has it, or the
 * beginning of its id.
 */
export function findService(state: State, name: string): Service | Failure {
  const all = [...state.services.values()];
  const exact = all.find((service) => service.name === name || service.id === name);
  if (exact) return exact;
  const short = all.filter(
    (service) => shortName(service) === name || `${shortName(service)}.${service.stack}` === name,
  );
  if (short.length === 1 && short[0]) return short[0];
  if (short.length > 1) {
    const names = short.map((service) => service.name).join(', ');
    return failure('BAD_REQUEST', `'${name}' is in several stacks: use one of ${names}`);
  }
  const byId = name.length >= 4 ? all.filter((service) => service.id.startsWith(name)) : [];
  if (byId.length === 1 && byId[0]) return byId[0];
  const inStack = all.find(({ stack }) => stack === name);
  if (inStack)
    return failure('NOT_FOUND', `${name} is a stack: specify one of its services, such as ${inStack.name}`);
  return notFound(
    'service',
    name,
    all.map((service) => service.name),
  );
}

/**
 * Finds one service, or all of a stack. A stack wins over the short name of a service, which may be of
 * another stack.
 */
export function findServiceOrStack(state: State, name: string): Service[] | Failure {
  if (name.startsWith('stack:')) return findStack(state, name.slice('stack:'.length));
  const [service, stack] = [findService(state, name), findStack(state, name)];
  if (!isFailure(service)) return service.name === name || isFailure(stack) ? [service] : stack;
  if (!isFailure(stack) || service.code !== 'NOT_FOUND') return isFailure(stack) ? service : stack;
  const all = [...state.services.values()];
  return notFound('service or stack', name, new Set(all.flatMap((one) => [one.name, one.stack ?? one.name])));
}

/**
 * Finds a host by its name, its id or the beginning of the id. If two hosts have one name, the caller must
 * give an id (rule T4). A host that has left does not count while another one has its name.
 */
export function findHost(state: State, name: string): string | Failure {
  const hosts = knownHosts(state);
  if (hosts.includes(name)) return name;
  const namesakes = hosts.filter((host) => hostName(state, host) === name);
  const present = namesakes.filter((host) => hostState(state, host) !== 'left');
  const named = present.length > 0 ? present : namesakes;
  if (named.length === 1 && named[0]) return named[0];
  if (named.length > 1)
    return failure('BAD_REQUEST', `several hosts are named ${name}: use an id, ${named.join(' or ')}`);
  const byId = name.length >= 4 ? hosts.filter((host) => host.startsWith(name)) : [];
  if (byId.length === 1 && byId[0]) return byId[0];
  return notFound(
    'host',
    name,
    hosts.map((host) => hostName(state, host)),
  );
}

export const isFailure = (value: unknown): value is Failure =>
  typeof value === 'object' && value !== null && 'code' in value && 'message' in value;

export function serviceNamed(state: State, name: string | undefined): Service | undefined {
  // The rows have an index of names, but `state.services` follows them only when a command has ended.
  const indexed = state.services.get(serviceIdOf(state.table, name ?? '') ?? '');
  if (indexed && indexed.name === name) return indexed;
  return state.services.values().find((service) => service.name === name);
}

/** The services of a stack, by name, without those of `shoal run`. */
export const stackServices = ({ services }: State, stack: string): Service[] =>
  [...services.values()]
    .filter((one) => one.stack === stack && !isOneOff(one))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
