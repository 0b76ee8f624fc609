// An impatient operator tries to fail a stack over on every host, on whichever side of a fault it is, but
// never with --force. While the primary is well, each try is refused.
import { setTimeout as pause } from 'node:timers/promises';
import { live } from '../../hosts/scenario.ts';
import type { Step } from '../step.ts';

/** By then the hosts have noticed a fault of the same round. */
const NOTICED_MS = 8_000;

export default {
  by: 'operator',
  on: 'stack',
  async play({ bed, shoal, stack }) {
    await pause(NOTICED_MS);
    const claims = { [`home:${stack}`]: null };
    await Promise.all(live(bed).map((on) => shoal(`failover ${stack} --yes --detach`, { on, claims })));
  },
} satisfies Step;
