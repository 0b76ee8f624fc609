import type { ClaimId } from '../../protocol/base/engine.ts';
import { slotService, splitClaimId } from '../../protocol/base/slot.ts';
import type { Millis } from '../../protocol/base/time.ts';
import type { Host } from '../machine/host.ts';
import type { Mesh } from '../mesh/mesh.ts';
import { carries } from '../network/paths.ts';
import { type Check, remembering } from './check.ts';
import { isCutFromMost, overdue, sidesOf } from './steady.ts';
import { serving } from './truth.ts';

const recall = remembering(() => new Map<string, Millis>());
/** Time for the news of a heal, a connect to the rival's endpoint, the drain, and the stop with its grace. */
const HEALED_MS = 25_000;
/**
 * If more than this share of requests to an engine fails, a container that should stop may run on for as long
 * as they fail.
 */
const MOSTLY = 0.5;

/**
 * Two hosts that reach each other do not keep serving the same slot. So each side of a cut has at most one
 * container of it.
 */
export const oneHolderPerSide: Check = {
  name: 'one holder per slot on each side of a cut',
  when: 'anytime',
  source: 'rules P5, C2',
  look: (mesh, memory) => {
    const sides = sidesOf(mesh, memory);
    const holders = new Map<string, Host[]>();
    for (const host of mesh.hosts) {
      if (!sides.has(host.id) || host.engine.trouble.failing > MOSTLY || isCutFromMost(mesh, host)) continue;
      for (const { claim, name } of serving(host)) {
        // The agent does not know yet that this container has started.
        if (host.engine.busy.get(name) === 'starting') continue;
        const others = holders.get(claim);
        if (others) others.push(host);
        else holders.set(claim, [host]);
      }
    }
    const lines: string[] = [];
    for (const [claim, all] of holders) {
      if (all.length === 1) continue;
      for (const [side, hosts] of Map.groupBy(all, ({ id }) => sides.get(id)))
        if (hosts.length > 1 && areLinked(mesh, hosts) && !isReadLater(hosts, claim))
          lines.push(`${claim} on side ${side}: ${namesOf(hosts)}`);
    }
    return overdue(mesh, memory, recall(memory), lines, HEALED_MS);
  },
};

const namesOf = (hosts: Host[]): string =>
  hosts
    .map(({ name }) => name)
    .sort()
    .join();

/**
 * True if rows about these hosts or the service are held aside, because a clock was ahead. A row that
 * activates a drained host, for example, counts only when its time has come.
 */
const isReadLater = (hosts: Host[], claim: ClaimId): boolean => {
  const about = new Set([...hosts.map(({ id }) => id), slotService(splitClaimId(claim).slot)]);
  return hosts.some(({ agent }) =>
    agent?.loop.read(({ table }) => [...table.aside.values()].some(({ id }) => about.has(id))),
  );
};

/**
 * True if all these hosts reach each other. A host yields only to an endpoint that it has reached itself
 * (rule C10).
 */
const areLinked = ({ net: { paths } }: Mesh, hosts: Host[]): boolean =>
  hosts.every((a) => hosts.every((b) => carries(paths, a.id, b.id)));
