/**
 * Measures how long visitors fail after a power loss, if they take only the first address that BIND gives,
 * with a TTL of 5 s.
 */
import type { Bed } from '../hosts/bed.ts';
import { tell } from '../hosts/mesh.ts';
import { BIND_TOOLS, startBind } from '../hosts/public/bind.ts';
import { outsideOf } from '../hosts/public/dns.ts';
import { addZone, failuresDuring, untilNamed } from '../hosts/public/first-address.ts';
import { live, untilAllAlive } from '../hosts/scenario.ts';
import { setUp } from '../hosts/setup.ts';
import type { Figures } from './figures.ts';

const NAME = 'www.zone.test';

export async function visitorsAfterLoss(bed: Bed, service: string, figures: Figures): Promise<void> {
  const ready = await setUp(console.warn, BIND_TOOLS);
  if (!ready.ok) throw new Error(ready.why);
  const bind = await startBind(bed.host(1).dir, outsideOf(bed), 5353, 'zone.test');
  try {
    await addZone(bed, bind, 'zone.test', '--private');
    await tell(bed.host(1), 'expose', service, `http://${NAME}`);
    for (const { index } of bed.hosts()) {
      await untilNamed(bind, NAME, bed.hosts());
      let lostAt = 0;
      const failed = await failuresDuring(bind, NAME, async () => {
        lostAt = Date.now();
        await bed.kill(index);
        await untilNamed(bind, NAME, live(bed));
      });
      figures.add('visitor_served_after_loss', 's', (Math.max(lostAt, ...failed) - lostAt) / 1_000);
      await bed.raise(index);
      await untilAllAlive(bed);
    }
    await tell(bed.host(1), 'domains', 'zone', 'rm', 'zone.test');
  } finally {
    bind.close();
  }
}
