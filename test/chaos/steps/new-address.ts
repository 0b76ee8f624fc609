// A running host gets a new address, and later its old one again. Its agent is first restarted without
// --advertise, and stays so until its next start.
import { setTimeout as pause } from 'node:timers/promises';
import { moveAway, moveBack } from '../../hosts/links.ts';
import type { Step } from '../step.ts';
import { launchOf } from '../world.ts';

/**
 * Time for the new agent to connect. The step cannot wait for that, since another fault may have taken the
 * other hosts.
 */
const CONNECT_MS = 3_000;

export default {
  by: 'world',
  on: 'host',
  takes: ['network'],
  effect: 'cut',
  // A rented host keeps its address.
  may: ({ home, host }) => home?.includes(host.index) ?? true,
  async play({ bed, host, older }) {
    await bed.stopAgent(host.index);
    await bed.startAgent(host.index, { ...launchOf(older.has(host.name)), findsAddress: true });
    await pause(CONNECT_MS);
    await moveAway(bed, host);
  },
  end: ({ bed, host }) => moveBack(bed, host),
} satisfies Step;
