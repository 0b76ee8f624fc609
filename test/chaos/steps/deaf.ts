// A host hears no other host, while they still hear it.
import { ok } from '../../hosts/bed.ts';
import { senderAt } from '../../hosts/sites/sites.ts';
import type { Step, Turn } from '../step.ts';

async function change({ bed, host }: Turn, verb: string): Promise<void> {
  for (const other of bed.hosts().filter(({ index }) => index !== host.index))
    ok(
      await bed.exec(
        host.index,
        `iptables -t raw ${verb} PREROUTING -i eth0 -s ${senderAt(bed, other.index, host.index)} -j DROP`.split(
          ' ',
        ),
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
