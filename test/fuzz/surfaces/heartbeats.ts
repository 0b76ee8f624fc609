/** Heartbeats, most of them with a member's valid tag, through the heartbeat machine and the core's steps. */
import {
  encodeHeartbeat,
  HEARTBEAT_TAG_BYTES,
  hostIdHash,
  hostIdPrefix,
} from '../../../protocol/membership/heartbeat/packet.ts';
import { chance } from '../../../sim/faults/draws.ts';
import { wall } from '../../../sim/machine/clocks.ts';
import { createMac, hostIdOf } from '../../../sim/machine/crypto.ts';
import { stepMachine } from '../../../sim/machine/heartbeats.ts';
import { pick } from '../../../sim/run/event.ts';
import { examine, openHost, pass } from '../host.ts';
import { mutateBytes } from '../mutate.ts';
import { PEERS } from '../sample.ts';
import type { Surface } from '../surface.ts';

const SELF = hostIdOf('h1');
const SENDERS = PEERS.map(hostIdOf).map((id) => ({ id, mac: createMac(id) }));
const WALL = wall(openHost());
const LOAD = { cpuMille: 130, memoryMille: 470, containers: 3, disk: { usedMille: 500, isFull: false } };
const STEP_MS = 10;
/** the bytes of epoch, starts and counter */
const ORDER = { from: 10, to: 22 };

export const surface: Surface = {
  round: 1_000,
  make(random, index) {
    const { id, mac } = pick(random, SENDERS);
    const valid = encodeHeartbeat(
      {
        ...{ type: pick(random, ['beat', 'feeler', 'answer'] as const), sender: hostIdPrefix(id) },
        ...{ epoch: 0, starts: 1, counter: index + 1, incarnation: 1, digest: [1, 2] },
        ...{ mainAgeMs: 20, wall: WALL + index * STEP_MS, echo: index >> 5, echoDelayMs: 5, load: LOAD },
        relayed: SENDERS.filter(() => chance(random, 0.5)).map((one) => ({
          short: hostIdHash(one.id),
          load: LOAD,
          ageMs: 500,
        })),
      },
      SELF,
      mac,
    )!;
    if (chance(random, 0.1)) return mutateBytes(random, valid);
    const body = mutateBytes(random, valid.subarray(0, -HEARTBEAT_TAG_BYTES));
    // After one high counter, all later datagrams of that sender would be dropped as replays.
    if (body.length >= ORDER.to && chance(random, 0.998))
      body.set(valid.subarray(ORDER.from, ORDER.to), ORDER.from);
    return Buffer.concat([body, mac(SELF, Buffer.concat([body, Buffer.from(SELF)]))!]);
  },
  open() {
    const host = openHost();
    const { counters } = host.agent!.machine;
    return {
      give(bytes) {
        const { accepted } = counters;
        stepMachine(host, { kind: 'datagram', bytes, address: '10.0.0.2', port: 7946 });
        pass(host, STEP_MS);
        return counters.accepted > accepted;
      },
      finish: () => examine(host),
    };
  },
};
