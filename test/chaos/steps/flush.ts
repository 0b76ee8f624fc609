// A reload of a host's firewall deletes all its rules.
import { ok } from '../../hosts/bed.ts';
import type { Step } from '../step.ts';

export default {
  by: 'world',
  on: 'host',
  takes: ['network'],
  async play({ bed, host }) {
    // The test hosts make their partitions in that chain.
    const script =
      'nft flush ruleset && iptables -t raw -N SHOAL-BED && iptables -t raw -A PREROUTING -i eth0 -j SHOAL-BED';
    ok(await bed.exec(host.index, ['sh', '-c', script]));
  },
} satisfies Step;
