import { slotService } from '../../protocol/base/slot.ts';
import type { Host } from '../machine/host.ts';
import { type Check, remembering } from './check.ts';
import { wasDoubled } from './truth.ts';

/** The services that each host has given its addresses to, since its store last lost anything. */
const recall = remembering(() => new Map<Host, { setbacks: number; services: Map<string, string> }>());
const ADDRESSES = 238;

/**
 * A host gives an address to another service only when it has given out all others. So the rules of any other
 * host lead to the right service or to nothing, however long that host's agent was stopped or cut off, and
 * however often this one has rebooted.
 */
export const addressKeepsService: Check = {
  name: 'old rules lead to no other service',
  when: 'anytime',
  source: 'rule L8',
  look: () => [],
  asked: (mesh, memory, { host, op }) => {
    const address = op.op === 'start' ? op.container.attach?.address : undefined;
    if (op.op !== 'start' || !address || wasDoubled(mesh, host.id)) return [];
    const { setbacks } = host.disk;
    const held = recall(memory).get(host);
    const services = held?.setbacks === setbacks ? held.services : new Map<string, string>();
    recall(memory).set(host, { setbacks, services });
    const [service, former] = [slotService(op.container.claim), services.get(address)];
    services.set(address, service);
    const isEarly = former !== undefined && former !== service && services.size < ADDRESSES;
    return isEarly
      ? [`${host.name} gives ${address} to ${op.container.name}, and another service had it`]
      : [];
  },
};
