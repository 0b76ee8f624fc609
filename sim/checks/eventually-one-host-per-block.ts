import { blockOfHost } from '../../protocol/model/leases.ts';
import { alive, stateOf } from '../mesh/mesh.ts';
import type { Check } from './check.ts';

/**
 * On the overlay network each live host uses a block of addresses that no other host uses, and all hosts know
 * each block's owner.
 */
export const oneHostPerBlock: Check = {
  name: 'each host has its own block of addresses',
  when: 'eventually',
  source: 'rule L1',
  look: (mesh) => {
    const used = alive(mesh).flatMap(({ net }) => net.block ?? []);
    const shared = alive(mesh).filter(({ net }) => used.filter((block) => block === net.block).length > 1);
    const flat = alive(mesh).filter((host) => stateOf(host).config.network !== null);
    const unsure = flat.filter(({ id, net }) =>
      flat.some((other) => blockOfHost(stateOf(other), id) !== net.block),
    );
    return [
      ...shared.map(({ name, net }) => `${name} shares block ${net.block} with another host`),
      ...unsure.map(({ name, net }) => `not all hosts know that ${name} has block ${net.block}`),
    ];
  },
};
