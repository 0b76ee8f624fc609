/** Lists the virtual IPs that this host tests for `shoal doctor`, each from one of its own containers. */

import { taskName } from '../../auction/slots/task-name.ts';
import { serviceAddressIn } from '../../base/addresses/service-block.ts';
import { slotService, splitClaimId } from '../../base/slot.ts';
import type { State } from '../../base/state.ts';
import { vipTranslationsFor } from '../../network/overlay/translations.ts';

export interface VirtualIpTest {
  service: string;
  address: string;
  /** addresses of the containers behind it; a few are enough to compare with */
  tasks: string[];
  /** the task that tries it, and the id of its container */
  client: string;
  container: string;
}

const MAX_TASKS = 3;

/** Counts the services whose virtual IPs lead to tasks. At least the hosts of those tasks test them. */
export const countVirtualIps = ({ network }: State): number =>
  [...network.translations.values()].filter(({ to }) => to.length > 0).length;

export function virtualIpTests(state: State): VirtualIpTest[] {
  const { up, placed, translations } = state.network;
  const here = new Set(up ? vipTranslationsFor(state, up.block) : []);
  const clients = [...state.local.containers.values()].flatMap(({ id, claim, address = '', state: is }) => {
    const { networks = [], addresses = [] } = placed.get(slotService(claim)) ?? {};
    return is === 'running' && addresses.includes(address) ? { id, claim, networks } : [];
  });
  return [...translations].flatMap(([id, translation]) => {
    const networks = placed.get(id)?.networks ?? [];
    const able = clients.filter((client) => client.networks.some((name) => networks.includes(name)));
    const client = able.find(({ claim }) => slotService(claim) !== id) ?? able[0];
    if (!client || !here.has(translation) || translation.to.length === 0) return [];
    return {
      service: state.services.get(id)?.name ?? id,
      address: serviceAddressIn(translation.block),
      tasks: translation.to.slice(0, MAX_TASKS),
      client: taskName(state, splitClaimId(client.claim).slot),
      container: client.id,
    };
  });
}
