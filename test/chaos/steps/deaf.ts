// A host hears no other host, while they still hear it.
import { ok } from '../../hosts/bed.ts';
import type { Step, Turn } from '../step.ts';

async function change({ bed, host }: Turn, verb: string): Promise<void> {
  for (const { address } of bed.hosts().filter(({ index }) => index !== host.index))
    ok(
      await bed.exec(
        host.index,
        `iptables -t raw ${verb} PREROUTING -i eth0 -s ${address} -j DROP`.split(' '),
      ),
    );
}

export default {
  by: 'world',
  on: 'host',
  takes: ['network'],
  effect: 'cut',
  play: (turn) => change(turn, '--insert'),
  end: (turn) => change(turn, '--delete'),
} satisfies Step;
