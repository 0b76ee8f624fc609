import { alive, stateOf } from '../mesh/mesh.ts';
import type { Check } from './check.ts';

/**
 * A host that was paused or restarted, or whose disk was full, recovers without an operator: it writes, has
 * its engine, and is linked.
 */
export const takesPart: Check = {
  name: 'every live host takes part',
  when: 'eventually',
  source: 'rules P1, P10',
  look: (mesh) =>
    alive(mesh).flatMap((host) => {
      const { local, commands, gossip } = stateOf(host);
      if (commands.readOnly !== null) return [`${host.name} is read-only: ${commands.readOnly}`];
      if (!local.engine || !local.hasInventory) return [`${host.name} does not know its engine`];
      if (!local.isReady) return [`${host.name} does not take part in auctions`];
      const isCutOff = alive(mesh).length > 1 && gossip.peers.size === 0;
      return isCutOff ? [`${host.name} is linked with no other host`] : [];
    }),
};
