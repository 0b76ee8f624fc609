// An operator removes the key of the DNS zone, or adds it and takes the names of both stacks.
import { reachableHosts } from '../../hosts/mesh.ts';
import { STACKS } from '../history.ts';
import type { Step } from '../step.ts';

export default {
  by: 'operator',
  on: 'mesh',
  async play({ shoal, facts, bed, bind }) {
    if (facts.zone === 'yes') return shoal('domains zone rm test', { claims: { zone: 'no' } });
    for (const { name, address } of reachableHosts(bed))
      await shoal(`host label ${name} shoal.public-address=${address}`);
    await shoal(`domains zone add test --private ${bind.flags.join(' ')}`, { claims: { zone: 'yes' } });
    return Promise.all(STACKS.map((stack) => shoal(`domains zone take --yes ${stack}.test`)));
  },
} satisfies Step;
