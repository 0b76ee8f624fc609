/** Tells from the address that the proxy has dialled which release has answered a request (rule E30). */

import type { State } from '../../base/state.ts';
import { type Backend, backendKey, loopbackBackends, portSharesOf } from '../overlay/backends.ts';
import { emptyStatusCounts, type ProxiedAnswer, type StatusCounts } from './answers.ts';

/** The answers of a service's tasks: of those with the wanted generation, and of all others. */
export type ReleaseCounts = Record<'fresh' | 'old', StatusCounts>;

/** A local address of the proxy. `slot` is empty unless it is for sticky sessions. */
interface LocalUpstream {
  id: string;
  port: number;
  slot: string;
}

/** Counts answers by domain, and then by service. Those that either release may have given are left out. */
export function countByRelease(
  state: State,
  answers: readonly ProxiedAnswer[],
): Map<string, Map<string, ReleaseCounts>> {
  const local = localUpstreamsByPrefix(state);
  const owners = ownersOfEndpoints(state);
  const domains = new Map<string, Map<string, ReleaseCounts>>();
  for (const { domain, answerClass, upstream, ageMs } of answers) {
    const [address = '', port] = upstream.split(':');
    const dialled = local.get(address.slice(0, -1));
    const service = state.services.get(dialled?.id ?? owners.get(upstream) ?? '');
    if (!service) continue;
    const known = backendsUntil(state, service.id, state.now - ageMs);
    const generations = dialled ? behindPort(known, dialled, Number(port)) : atEndpoint(known, upstream);
    const releases = new Set(generations.map((one) => (one === service.generation ? 'fresh' : 'old')));
    const [release] = releases;
    if (!release || releases.size > 1) continue;
    const services = domains.get(domain) ?? new Map<string, ReleaseCounts>();
    domains.set(domain, services);
    const counts = services.get(service.id) ?? { fresh: emptyStatusCounts(), old: emptyStatusCounts() };
    services.set(service.id, counts);
    counts[release][answerClass] += 1;
  }
  return domains;
}

function localUpstreamsByPrefix(state: State): Map<string, LocalUpstream> {
  const local = loopbackBackends(state);
  const found = new Map<string, LocalUpstream>();
  for (const [id, backends] of state.network.backends)
    for (const { port, slots = {} } of backends)
      for (const slot of ['', ...Object.keys(slots)]) {
        const prefix = local.get(backendKey(id, port, slot))?.prefix;
        if (prefix) found.set(prefix, { id, port, slot });
      }
  return found;
}

/** Finds the service of each task that the proxy may have dialled itself, without the kernel's help. */
function ownersOfEndpoints(state: State): Map<string, string> {
  const { backends, formerBackends } = state.network;
  const former = [...formerBackends].map(([id, all]) => [id, all.flatMap((one) => one.backends)] as const);
  const owners = new Map<string, string>();
  for (const [id, all] of [...former, ...backends])
    for (const { to } of all.filter(({ isFlat }) => !isFlat)) for (const end of to) owners.set(end, id);
  return owners;
}

/** Lists the backends that a service had at this time, and then its earlier ones. */
function backendsUntil({ network }: State, id: string, time: number): Backend[] {
  const present = { until: Number.POSITIVE_INFINITY, backends: network.backends.get(id) ?? [] };
  const all = [...(network.formerBackends.get(id) ?? []), present];
  const then = all.findIndex(({ until }) => time < until);
  return all
    .slice(0, then + 1)
    .reverse()
    .flatMap(({ backends }) => backends);
}

function behindPort(known: readonly Backend[], { port, slot }: LocalUpstream, localPort: number): string[] {
  const backend = known.find((one) => one.port === port);
  if (!backend) return [];
  const all = slot === '' ? backend.to : (backend.slots?.[slot] ?? []);
  const share = portSharesOf(all, backend.generations).find(({ ports }) => ports.includes(localPort));
  return (share?.to ?? all).flatMap((end) => backend.generations[end] ?? []);
}

/** The proxy goes on dialling a task until it has loaded its next configuration. */
const atEndpoint = (known: readonly Backend[], endpoint: string): string[] =>
  known.flatMap(({ generations }) => generations[endpoint] ?? []).slice(0, 1);
