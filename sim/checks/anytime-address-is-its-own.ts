import type { PortConfig } from '../../protocol/base/contract/spec.ts';
import type { HostId } from '../../protocol/base/identity.ts';
import { slotService } from '../../protocol/base/slot.ts';
import type { State } from '../../protocol/base/state.ts';
import type { Millis } from '../../protocol/base/time.ts';
import { containerJoins } from '../../protocol/model/services/options/joins.ts';
import { ingressPortsOf, portsOf } from '../../protocol/model/services/read.ts';
import type { Host } from '../machine/host.ts';
import { type Mesh, stateOf } from '../mesh/mesh.ts';
import { type Check, remembering } from './check.ts';
import { FAR_MS, isHeardOnly, isReachedFrom, overdue, secondVerdictMs, sidesOf } from './steady.ts';
import { type Answer, answered, begun, isDoubled } from './truth.ts';

const recall = remembering(() => new Map<string, Millis>());
const recallFar = remembering(() => new Map<string, Millis>());
/** Time for a change to reach other hosts, or the host's own DNS thread. */
const ON_ITS_WAY_MS = 3_000;

/**
 * DNS never answers with an address or port that another service has by now. Addresses and ports are reused
 * after a container ends.
 */
export const addressIsItsOwn: Check = {
  name: "no name leads to another service's container",
  when: 'anytime',
  source: 'rule P4',
  look: (mesh, memory) => {
    const owners = ownersOf(mesh);
    const sides = sidesOf(mesh, memory);
    const wrong: string[] = [];
    // A host that is cut off cannot report what it starts. Its old DNS records last until it is judged
    // failed.
    const far: string[] = [];
    for (const { host, state } of begun(mesh)) {
      if (!sides.has(host.id)) continue;
      for (const answer of answered(host)) {
        const { service, task } = answer;
        const taken = takenPlace(state, owners.get(task.host), answer);
        if (taken === undefined || isHeardOnly(mesh, sides, host.id, task.host)) continue;
        (isReachedFrom(mesh, sides, host.id, task.host) ? wrong : far).push(
          `${host.name} answers ${service.fullName} with ${task.hostName} ${taken}, which another service has`,
        );
      }
    }
    const farMs = FAR_MS + secondVerdictMs(mesh, memory);
    return [
      ...overdue(mesh, memory, recall(memory), wrong, ON_ITS_WAY_MS),
      ...overdue(mesh, memory, recallFar(memory), far, farMs),
    ];
  },
};

/** The service that has each address and each port of one host. */
interface Owners {
  addresses: Map<string, { service: string; container: string }>;
  ports: Map<number, string>;
}

/** Returns the address or port of this answer if another service has it by now. */
function takenPlace(state: State, owners: Owners | undefined, { service, task }: Answer): string | undefined {
  const isOthers = (owner: string | undefined): boolean => owner !== undefined && owner !== service.id;
  if (!owners) return undefined;
  const owner = owners.addresses.get(task.containerAddress ?? '');
  if (owner && isOthers(owner.service) && !usesNetworkOf(state, service.id, owner.container))
    return task.containerAddress;
  const port = task.ports.find(({ published }) => {
    const holder = owners.ports.get(published);
    return isOthers(holder) && !isGivenToBoth(state, published, service.id, holder!);
  });
  return port && `:${port.published}`;
}

/**
 * True if a service asks for the port on every host, and another service asks for it too. Only hosts that did
 * not know of each other's deploy accept that, and the port then leads to one of the two (rule E1).
 */
function isGivenToBoth({ services }: State, port: number, id: string, holder: string): boolean {
  const isAsked = ({ PublishedPort }: PortConfig): boolean => PublishedPort === port;
  const own = services.get(id);
  const other = services.get(holder);
  if (!own || !other) return false;
  return ingressPortsOf(own.spec).some(isAsked) && portsOf(other.spec).some(isAsked);
}

/** A sidecar has the address of the service whose network it uses (rule C40). */
function usesNetworkOf({ services }: State, id: string, container: string): boolean {
  const spec = services.get(id)?.spec;
  const joins = spec ? containerJoins(spec) : [];
  return joins.some(({ part, service }) => part === 'network' && container.startsWith(`${service}.`));
}

/**
 * True if the agent cannot know what runs on its host, because the engine has hung since the agent started.
 * Also true if the agent has ended for good: the engine may still have carried out its last requests.
 */
const isUncounted = ({ outside }: Mesh, host: Host): boolean =>
  outside.get(host) === 'down' ||
  (host.engine.trouble.hangs && host.agent !== null && !stateOf(host).local.hasInventory);

function ownersOf(mesh: Mesh): Map<HostId, Owners> {
  const all = new Map<HostId, Owners>();
  for (const host of mesh.hosts) {
    if (isDoubled(mesh, host.id) || isUncounted(mesh, host)) continue;
    const owners: Owners = { addresses: new Map(), ports: new Map() };
    for (const { seen, plan } of host.engine.containers.values()) {
      if (seen.state !== 'running') continue;
      const { address, claim, ports } = seen;
      const service = slotService(claim);
      if (address) owners.addresses.set(address, { service, container: plan.name });
      for (const port of ports) owners.ports.set(port.published, service);
    }
    all.set(host.id, owners);
  }
  return all;
}
